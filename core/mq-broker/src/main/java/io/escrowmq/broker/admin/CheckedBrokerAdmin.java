package io.escrowmq.broker.admin;

import io.escrowmq.broker.checkpoints.GroupRebuilds;
import io.escrowmq.broker.history.FindingAcknowledgements;
import io.escrowmq.broker.history.MetricHistory;
import io.escrowmq.broker.imports.CheckedMessageImports;
import io.escrowmq.broker.imports.MessageImports;
import io.escrowmq.broker.letters.DeadLetterChanges;
import io.escrowmq.broker.lookup.MessageLookup;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.outbox.IntakeProgress;
import io.escrowmq.broker.recovery.RecoveryEvents;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.access.PermissionChecker;
import io.escrowmq.spi.protocol.security.Role;

/** Checks one caller's permissions on a broker's administration. */
final class CheckedBrokerAdmin implements BrokerAdmin {

  /** The unchecked services. */
  private final BrokerServices broker;

  private final BrokerAdmin admin;
  private final PermissionChecker permissionChecker;

  CheckedBrokerAdmin(
      BrokerServices broker, BrokerAdmin admin, PermissionChecker permissionChecker) {
    this.broker = broker;
    this.admin = admin;
    this.permissionChecker = permissionChecker;
  }

  @Override
  public GroupAdmin groups() {
    return new CheckedGroupAdmin(broker, admin.groups(), permissionChecker);
  }

  @Override
  public GroupRebuilds rebuilds() {
    return new GroupRebuilds() {
      @Override
      public Plan preview(String group) {
        permissionChecker.requireGroup(group, PermissionChecker.UPDATE);
        Plan plan = admin.rebuilds().preview(group);
        plan.topics()
            .forEach(it -> permissionChecker.requireTopic(it.topic(), PermissionChecker.UPDATE));
        return plan;
      }

      @Override
      public void start(String group, long id) {
        Plan _ = preview(group);
        permissionChecker.runAsAuthor(() -> admin.rebuilds().start(group, id));
      }
    };
  }

  @Override
  public MessageLookup lookup() {
    return new CheckedMessageLookup(broker, admin.lookup(), permissionChecker);
  }

  @Override
  public MetricHistory history() {
    return new CheckedMetricHistory(admin.history(), permissionChecker);
  }

  @Override
  public FindingAcknowledgements acknowledgements() {
    return new CheckedAcknowledgements(admin.acknowledgements(), permissionChecker);
  }

  @Override
  public DeadLetterChanges deadLetters() {
    return new CheckedDeadLetterChanges(broker.offsets(), admin.deadLetters(), permissionChecker);
  }

  @Override
  public MessageImports imports() {
    return new CheckedMessageImports(admin.imports(), permissionChecker);
  }

  @Override
  public CatalogAdmin catalog() {
    return new CheckedCatalogAdmin(broker, admin.catalog(), permissionChecker);
  }

  @Override
  public RecoveryEvents recovery() {
    return new CheckedRecoveryEvents(admin.recovery(), permissionChecker);
  }

  @Override
  public TransactionConflicts conflicts() {
    return fromMs -> {
      permissionChecker.requireCluster(PermissionChecker.LIST);
      return admin.conflicts().countSince(fromMs);
    };
  }

  @Override
  public IntakeProgress intakes() {
    return source -> {
      permissionChecker.requireRole(Role.ADMIN, "convert an intake");
      return admin.intakes().fence(source);
    };
  }
}
