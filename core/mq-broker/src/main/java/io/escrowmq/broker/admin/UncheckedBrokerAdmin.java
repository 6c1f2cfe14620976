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

/** The broker's own admin services, which check no permissions. */
public final class UncheckedBrokerAdmin implements BrokerAdmin {

  private final GroupAdmin groups;
  private final GroupRebuilds rebuilds;
  private final MetricHistory history;
  private final FindingAcknowledgements acknowledgements;
  private final MessageLookup lookup;
  private final DeadLetterChanges deadLetters;
  private final RecoveryEvents recovery;
  private final TransactionConflicts conflicts;
  private final MessageImports imports;
  private final IntakeProgress intakes;
  private final CatalogAdmin catalog;

  public UncheckedBrokerAdmin(
      GroupAdmin groups,
      GroupRebuilds rebuilds,
      MetricHistory history,
      FindingAcknowledgements acknowledgements,
      MessageLookup lookup,
      DeadLetterChanges deadLetters,
      RecoveryEvents recovery,
      TransactionConflicts conflicts,
      MessageImports imports,
      IntakeProgress intakes,
      CatalogAdmin catalog) {
    this.intakes = intakes;
    this.imports = imports;
    this.groups = groups;
    this.rebuilds = rebuilds;
    this.history = history;
    this.acknowledgements = acknowledgements;
    this.lookup = lookup;
    this.deadLetters = deadLetters;
    this.recovery = recovery;
    this.conflicts = conflicts;
    this.catalog = catalog;
  }

  @Override
  public GroupAdmin groups() {
    return groups;
  }

  @Override
  public GroupRebuilds rebuilds() {
    return rebuilds;
  }

  @Override
  public FindingAcknowledgements acknowledgements() {
    return acknowledgements;
  }

  @Override
  public MessageLookup lookup() {
    return lookup;
  }

  @Override
  public MetricHistory history() {
    return history;
  }

  @Override
  public DeadLetterChanges deadLetters() {
    return deadLetters;
  }

  @Override
  public MessageImports imports() {
    return imports;
  }

  @Override
  public CatalogAdmin catalog() {
    return catalog;
  }

  @Override
  public RecoveryEvents recovery() {
    return recovery;
  }

  @Override
  public TransactionConflicts conflicts() {
    return conflicts;
  }

  @Override
  public IntakeProgress intakes() {
    return intakes;
  }
}
