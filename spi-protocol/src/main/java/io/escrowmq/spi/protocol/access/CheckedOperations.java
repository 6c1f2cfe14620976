package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.NamedValues;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.jobs.JobAdmin;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.quotas.QuotaAdmin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import java.util.Map;

/** Checks one caller's permissions on monitoring and administration. */
record CheckedOperations(
    BrokerServices broker, Operations operations, PermissionChecker permissionChecker)
    implements Operations {

  @Override
  public GroupDirectory groups() {
    return new CheckedGroupDirectory(broker, operations.groups(), permissionChecker);
  }

  @Override
  public NamedValues values() {
    return new CheckedNamedValues(operations.values(), permissionChecker);
  }

  @Override
  public Map<String, Long> statistics() {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return operations.statistics();
  }

  @Override
  public Map<String, Rate> rates() {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return operations.rates();
  }

  @Override
  public TransactionDesk transactionAdmin() {
    return new CheckedTransactionAdmin(broker, operations.transactionAdmin(), permissionChecker);
  }

  @Override
  public MessageDesk messageAdmin() {
    return new CheckedMessageAdmin(broker, operations.messageAdmin(), permissionChecker);
  }

  @Override
  public SagaDesk sagaAdmin() {
    return new CheckedSagas(operations.sagaAdmin(), permissionChecker);
  }

  @Override
  public StreamDesk streamAdmin() {
    return new CheckedStreamAdmin(operations.streamAdmin(), permissionChecker);
  }

  @Override
  public JobAdmin jobs() {
    return new CheckedJobs(operations.jobs(), permissionChecker);
  }

  @Override
  public AuditLog auditLog() {
    return new CheckedAuditLog(operations.auditLog(), permissionChecker);
  }

  @Override
  public Flow traffic() {
    return new CheckedTrafficStats(operations.traffic(), permissionChecker);
  }

  @Override
  public RetentionReport retention() {
    return new CheckedRetention(operations.retention(), permissionChecker);
  }

  @Override
  public boolean isReady() {
    return operations.isReady();
  }

  @Override
  public long startedAtMs() {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return operations.startedAtMs();
  }

  @Override
  public DeviceDesk deviceAdmin() {
    return new CheckedDeviceAdmin(operations.deviceAdmin(), permissionChecker);
  }

  @Override
  public QuotaAdmin quotas() {
    return new CheckedQuotas(operations.quotas(), permissionChecker);
  }
}
