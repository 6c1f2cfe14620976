package io.escrowmq.broker.outbox;

import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.RepairKind;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxPosition;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.Loss;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.SentBatch;
import io.escrowmq.spi.protocol.outbox.OutboxReport.RejectedRow;
import io.escrowmq.spi.protocol.outbox.SourceUse;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells a relay which batches the store has lost, and reports the relay's conclusions. Thread-safe;
 * blocks.
 */
public final class OutboxReconciler {

  static final String BOTH_REWOUND =
      "The broker's store and the sender's database both went back, so neither knows the messages of this period. Reconcile the receivers' records with the sender's.";
  private static final String NOT_KEPT =
      "The broker has lost messages that the relay has not kept. Send them again from the sender's records, and set or raise escrowmq.client.recovery.keep-sent.";

  /** Begins the reason with which a relay rejects the rows of an old backup. */
  private static final String MAYBE_DELIVERED = "may have been delivered before the restore";

  private static final String OLD_BACKUP =
      "The relay has rejected this row of the backup, because receivers may have processed and forgotten it. Discard the row if they have processed it, and otherwise resend it. './mq outbox rejected SOURCE' lists the undecided rows.";

  /** A relay has stopped if two of its reports are missing. */
  private static final long MAX_SILENCE_MS = 12_000;

  /** More than two silences, because a relay that has lost its database sends one last report. */
  private static final long MAX_UNDECIDED_MS = 25_000;

  private final Tables tables;
  private final TimeSource time;
  private final SenderRegistry senders;
  private final SenderRewindReporter senderRewinds;
  private final RecoveryLog recovery;
  private final SourceProbes probes = new SourceProbes();

  public OutboxReconciler(
      Tables tables,
      TimeSource time,
      SenderRegistry senders,
      SenderRewindReporter senderRewinds,
      RecoveryLog recovery) {
    this.tables = tables;
    this.time = time;
    this.senders = senders;
    this.senderRewinds = senderRewinds;
    this.recovery = recovery;
  }

  /** While two databases ask for a silent source, neither is admitted: either may be the copy. */
  SourceUse probe(OutboxLease lease, long undecidedMs, RelayRegistry relays) {
    List<String> sources =
        Stream.concat(Stream.of(lease.source()), successorsOf(lease, relays)).toList();
    long nowMs = time.steadyMs();
    long sinceMs = nowMs - MAX_SILENCE_MS;
    boolean contested = false;
    for (String source : sources) {
      contested |= probes.isContested(source, lease.holder(), nowMs, sinceMs);
    }
    if (!contested && sources.stream().noneMatch(it -> relays.mayBeAliveAfter(it, sinceMs))) {
      return SourceUse.FREE;
    }
    // Shards that open one after another can keep a relay undecided without any report.
    boolean reporting =
        sources.stream()
            .anyMatch(it -> relays.hasReportedAfter(PositionRow.keyOf(it, lease), sinceMs));
    if (undecidedMs < MAX_UNDECIDED_MS || !(reporting || contested)) {
      return SourceUse.UNDECIDED;
    }
    RecoveryId _ =
        recovery.open(
            RecoveryKind.COPY_REFUSED,
            lease.source(),
            lease.holder(),
            time.nowMs() - MAX_UNDECIDED_MS,
            time.nowMs());
    return reporting ? SourceUse.IN_USE : SourceUse.UNDECIDED;
  }

  /** The recorded rewinds are exact, but they expire. */
  private Stream<String> successorsOf(OutboxLease lease, RelayRegistry relays) {
    Set<String> recorded = senderRewinds.successorsOf(PositionRow.keyOf(lease.source(), lease));
    return recorded.isEmpty()
        ? senders
            .successorsOf(lease, relays.lastReportAtMs(lease.source()))
            .filter(it -> !senderRewinds.isSuccessor(PositionRow.keyOf(it, lease)))
        : recorded.stream().map(PositionRow::sourceOf);
  }

  Optional<List<Boolean>> reconcile(
      OutboxLease lease, OutboxPosition position, OutboxReconciliation request) {
    OutboxChecks.checkReconciliation(request);
    if (position.isHeldBy(lease) && request.keepSentMs() > 0) {
      senders.register(lease, request.origin(), request.keepSentMs());
    }
    if (!position.isHeldBy(lease) || position.sequence() != request.sequence()) {
      return Optional.empty();
    }
    // The first loss of the sender counts, and a store that went back may know only an older
    // source.
    Map<Boolean, List<Loss>> byUnknown =
        request.losses().stream()
            .collect(
                Collectors.partitioningBy(
                    loss -> isUnknown(PositionRow.keyOf(loss.source(), lease))));
    Stream.of(false, true)
        .flatMap(unknown -> byUnknown.getOrDefault(unknown, List.of()).stream())
        .forEach(loss -> report(lease, request.origin(), loss));
    Map<String, OutboxPosition> positions = new HashMap<>();
    positions.put(PositionRow.keyOf(lease.source(), lease), position);
    List<Boolean> lost = new ArrayList<>();
    for (SentBatch batch : request.batches()) {
      String key = PositionRow.keyOf(batch.source(), lease);
      lost.add(
          isLost(
              key,
              positions.computeIfAbsent(key, _ -> PositionRow.read(tables, key).position()),
              batch));
    }
    return Optional.of(lost);
  }

  /**
   * A relay of an earlier release reuses sequences after a rewind, so the identities are compared
   * too.
   */
  private boolean isLost(String key, OutboxPosition position, SentBatch batch) {
    if (batch.sequence() == position.lastBatchSequence()) {
      return differs(batch, BatchRow.fingerprintOf(position.lastBatch()));
    }
    return batch.sequence() > position.lastBatchSequence()
        || BatchRow.firstAfter(tables, key, batch.sequence() - 1)
            .filter(row ->
                row.sequence() == batch.sequence()
                    ? differs(batch, row.fingerprint())
                    : row.previousSequence() < batch.sequence())
            .isPresent();
  }

  private boolean isUnknown(String key) {
    return !senderRewinds.isSuccessor(key)
        && PositionRow.read(tables, key).position().lastBatchSequence() == 0;
  }

  private static boolean differs(SentBatch batch, long fingerprint) {
    return batch.fingerprint() != 0 && batch.fingerprint() != fingerprint;
  }

  private void report(OutboxLease lease, String origin, Loss loss) {
    String claimedKey = PositionRow.keyOf(lease.source(), lease);
    // A source has one predecessor, so this is a repetition, perhaps after a change of the user.
    if (loss.kind() == OutboxReconciliation.Kind.SENDER && senderRewinds.isSuccessor(claimedKey)) {
      return;
    }
    String key = PositionRow.keyOf(loss.source(), lease);
    OutboxChecks.checkOwner(loss.source(), PositionRow.read(tables, key).owner(), lease.user());
    String occurrence = key + "/" + loss.sequence();
    switch (loss.kind()) {
      case BROKER_REPLAYED ->
          recovery.write(
              recovery.repaired(
                  brokerRewound(occurrence, loss),
                  RepairKind.MESSAGES_RESENT,
                  occurrence,
                  loss.messages()));
      case BROKER_NOT_KEPT -> reportPeriod(brokerRewound(occurrence, loss), origin, loss, NOT_KEPT);
      case BOTH -> reportPeriod(brokerRewound(occurrence, loss), origin, loss, BOTH_REWOUND);
      case SENDER ->
          senderRewinds.add(
              new SenderRewindRow(
                  key,
                  claimedKey,
                  origin,
                  lease.user(),
                  loss.sequence(),
                  loss.fromMs(),
                  time.nowMs(),
                  false,
                  0));
    }
  }

  /** Names the rejected rows of an old backup in the event of the source's restore. */
  void onRejected(OutboxLease lease, List<RejectedRow> rejected) {
    List<RejectedRow> rows =
        rejected.stream().filter(it -> it.reason().startsWith(MAYBE_DELIVERED)).toList();
    if (rows.isEmpty()) {
      return;
    }
    String key = PositionRow.keyOf(lease.source(), lease);
    senderRewinds.lastListings().values().stream()
        .filter(it -> it.successorKey().equals(key) && !it.isReversal())
        .filter(it -> recovery.report(it.reportId()).isPresent())
        .findFirst()
        .ifPresent(rewind ->
            recovery.write(
                recovery.unrepairedIfAbsent(
                    rewind.reportId(), rows.stream().map(it -> periodOf(it, rewind)).toList())));
  }

  private static UnrepairedPeriod periodOf(RejectedRow row, SenderRewindRow rewind) {
    return new UnrepairedPeriod(
        "message " + row.messageId(), row.createdAtMs(), rewind.noticedAtMs(), OLD_BACKUP);
  }

  private RecoveryId brokerRewound(String occurrence, Loss loss) {
    return recovery.openRewind(occurrence, Math.min(loss.fromMs(), time.nowMs()), time.nowMs());
  }

  private void reportPeriod(RecoveryId event, String origin, Loss loss, String reason) {
    recovery.write(
        recovery.unrepaired(
            event, new UnrepairedPeriod(origin, loss.fromMs(), loss.toMs(), reason)));
  }
}
