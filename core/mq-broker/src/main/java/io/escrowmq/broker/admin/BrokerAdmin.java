package io.escrowmq.broker.admin;

import io.escrowmq.broker.checkpoints.GroupRebuilds;
import io.escrowmq.broker.history.FindingAcknowledgements;
import io.escrowmq.broker.history.MetricHistory;
import io.escrowmq.broker.imports.MessageImports;
import io.escrowmq.broker.letters.DeadLetterChanges;
import io.escrowmq.broker.lookup.MessageLookup;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.outbox.IntakeProgress;
import io.escrowmq.broker.recovery.RecoveryEvents;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.access.PermissionChecker;

/**
 * The administration of a broker that no protocol needs. A new operation for operators goes here,
 * with its permission check in {@link CheckedBrokerAdmin}. Blocking and thread-safe.
 */
public interface BrokerAdmin {

  /** Returns the administration of a broker, with the permissions of the services' caller. */
  static BrokerAdmin of(BrokerServices services) {
    if (services.operations() instanceof BrokerOperations own) {
      return own.admin();
    }
    return PermissionChecker.<BrokerAdmin>wrap(
            services, (broker, checker) -> new CheckedBrokerAdmin(broker, of(broker), checker))
        .orElseThrow(() ->
            BrokerExceptions.illegalOperation(
                "a name server has no broker to administer", "Send the request to a broker."));
  }

  /** The lag and the pauses of consumer groups. */
  GroupAdmin groups();

  /** The rebuilds of the data that groups derive from their messages. */
  GroupRebuilds rebuilds();

  /** The stored metrics and findings of the last seven days. */
  MetricHistory history();

  /** The acknowledgements of findings about the past. */
  FindingAcknowledgements acknowledgements();

  /** The search for a message by key or id. */
  MessageLookup lookup();

  /** Resends, moves and purges of dead letters. */
  DeadLetterChanges deadLetters();

  /** The configuration of the whole cluster. */
  CatalogAdmin catalog();

  /** The rewinds and refused copies of the whole cluster. */
  RecoveryEvents recovery();

  /** The requests that contradicted a transaction's decision. */
  TransactionConflicts conflicts();

  /** The import of messages and offsets from another system. */
  MessageImports imports();

  /** The conversion of intakes into outboxes. */
  IntakeProgress intakes();
}
