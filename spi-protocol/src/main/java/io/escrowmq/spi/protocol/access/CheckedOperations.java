package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.NamedValues;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import java.util.Map;

/**
 * Checks one caller's permissions on monitoring and administration.
 */
record CheckedOperations(BrokerServices broker, Operations operations, Access access)
    implements Operations {

  @Override
  public GroupDirectory groups() {
    return new CheckedDirectory(broker, operations.groups(), access);
  }

  @Override
  public NamedValues values() {
    return new CheckedValues(operations.values(), access);
  }

  @Override
  public Map<String, Long> statistics() {
    access.requireCluster(Access.LIST);
    return operations.statistics();
  }

  @Override
  public Map<String, Rate> rates() {
    access.requireCluster(Access.LIST);
    return operations.rates();
  }

  @Override
  public TransactionDesk transactionDesk() {
    return new CheckedDesk(broker, operations.transactionDesk(), access);
  }

  @Override
  public MessageDesk messageDesk() {
    return new CheckedMessages(broker, operations.messageDesk(), access);
  }

  @Override
  public SagaDesk sagaDesk() {
    return new CheckedSagas(operations.sagaDesk(), access);
  }

  @Override
  public StreamDesk streamDesk() {
    return new CheckedStreamDesk(operations.streamDesk(), access);
  }

  @Override
  public AuditLog auditLog() {
    return new CheckedAuditLog(operations.auditLog(), access);
  }

  @Override
  public Flow flow() {
    return new CheckedFlow(operations.flow(), access);
  }

  @Override
  public RetentionReport retention() {
    return new CheckedRetention(operations.retention(), access);
  }

  @Override
  public long startedAtMs() {
    access.requireCluster(Access.LIST);
    return operations.startedAtMs();
  }

  @Override
  public DeviceDesk deviceDesk() {
    return new CheckedDevices(operations.deviceDesk(), access);
  }
}
