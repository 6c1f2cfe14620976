package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Compared;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Comparison;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Loss;
import io.escrowmq.light.internal.outbox.OutboxBrokers.LossKind;
import io.escrowmq.light.internal.outbox.OutboxBrokers.NotCompared;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Position;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Reconciliation;
import io.escrowmq.light.internal.outbox.OutboxBrokers.SentBatch;
import io.escrowmq.outbox.SentBatchLog.LastBatch;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the database and a broker into agreement after one claim. If the broker lacks kept
 * batches, their rows return to the outbox. If the database does not know the broker's last batch,
 * the table changes its source. Each loss is reported before its evidence changes, so the next
 * claim continues after a failure at any point. Not thread-safe.
 */
final class ClaimReconciler {
  private static final Logger log = LoggerFactory.getLogger(ClaimReconciler.class);
  static final int MAX_COMPARED_BATCHES = 200;

  private final OutboxBrokers brokers;
  private final RowStore store;
  private final SentBatchLog sent;
  private final RelayLease lease;
  private final RelayContext context;
  private final Lease claimed;
  private final long sequence;
  private final BatchIdentity identity;
  private final LastBatch stored;

  /** The rows of the broker's last batch that are still in the outbox. */
  private final List<RowId> undeleted;

  private final LostBatchSearch search;
  private Phase phase;

  enum Outcome {
    PENDING,
    AGREED,
    /** The source or the broker's position has changed. */
    CLAIM_AGAIN,
    /** Rows with low ids have returned or were rejected, which only a new epoch reads first. */
    REQUEUED
  }

  private sealed interface Phase {}

  private record Comparing(List<KeptBatch> page, CompletableFuture<Comparison> answer)
      implements Phase {}

  private record Reporting(CompletableFuture<Comparison> answer) implements Phase {}

  private record Requeuing(long belowNumber) implements Phase {}

  ClaimReconciler(
      OutboxBrokers brokers,
      RowStore store,
      SentBatchLog sent,
      RelayLease lease,
      RelayContext context,
      Lease claimed,
      Position position)
      throws SQLException {
    this.brokers = brokers;
    this.store = store;
    this.sent = sent;
    this.lease = lease;
    this.context = context;
    this.claimed = claimed;
    this.sequence = position.sequence();
    this.identity = BatchIdentity.decode(position.lastBatch());
    this.stored =
        new LastBatch(
            SentBatch.of(claimed.source(), position.lastBatchSequence(), position.lastBatch()),
            identity.sentAtMs(),
            claimed.epoch());
    // The rows are read first, because another relay records a batch before it deletes the rows.
    this.undeleted = store.existing(identity.rows());
    Optional<KeptBatch> newest = sent.kept().newest(sent.broker());
    this.search = new LostBatchSearch(lease.origin(), sent.readLast(), sent.remembered(), newest);
    this.phase = compare(newest.stream().toList());
  }

  long sequence() {
    return sequence;
  }

  /** Whether lost batches have been found, whose rows are not all back in the outbox. */
  boolean hasLostBatches() {
    return search.lostMessages() > 0;
  }

  /** Does a bounded amount of work, and signals the context if more work is ready. */
  Outcome advance() throws SQLException {
    if (phase instanceof Comparing comparing && comparing.answer().isDone()) {
      return comparing.answer().join() instanceof Compared compared
          ? onCompared(comparing.page(), compared)
          : Outcome.CLAIM_AGAIN;
    }
    if (phase instanceof Reporting reporting && reporting.answer().isDone()) {
      return reporting.answer().join() == NotCompared.FENCED
          ? Outcome.CLAIM_AGAIN
          : adoptPosition();
    }
    return phase instanceof Requeuing requeuing
        ? requeueNext(requeuing.belowNumber())
        : Outcome.PENDING;
  }

  private Phase compare(List<KeptBatch> page) throws SQLException {
    return new Comparing(page, request(search.batchesOf(page), List.of()));
  }

  private CompletableFuture<Comparison> request(List<SentBatch> batches, List<Loss> losses)
      throws SQLException {
    return context.signalling(
        brokers.reconcile(
            sent.broker(),
            claimed,
            new Reconciliation(sequence, lease.origin(), sent.kept().keepMs(), batches, losses)));
  }

  private Outcome onCompared(List<KeptBatch> page, Compared answer) throws SQLException {
    if (!search.accept(page, lostOf(search.batchesOf(page), answer))) {
      phase =
          compare(
              sent.kept().before(sent.broker(), search.firstLostNumber(), MAX_COMPARED_BATCHES));
      return Outcome.PENDING;
    }
    if (!knowsLastBatch()) {
      return changeSource();
    }
    List<Loss> losses =
        new ArrayList<>(
            search.brokerLosses(stored, sent.kept().isEnabled(), context.wallClockMs()));
    losses.forEach(this::logBrokerLoss);
    losses.addAll(senderLosses());
    if (losses.isEmpty()) {
      return adoptPosition();
    }
    phase = new Reporting(request(List.of(), losses));
    return Outcome.PENDING;
  }

  /** Only a batch of the new source proves that the broker still has the report. */
  private List<Loss> senderLosses() throws SQLException {
    SenderLossLog reported = new SenderLossLog(lease, sent.broker());
    long nowMs = context.wallClockMs();
    if (search.isNewSource(claimed.source())) {
      reported.add(search.senderLoss(nowMs));
    } else if (stored.batch().sequence() > 0) {
      return List.of();
    }
    return reported.recent(nowMs).stream()
        .filter(it -> !it.source().equals(claimed.source()))
        .toList();
  }

  private static Set<SentBatch> lostOf(List<SentBatch> batches, Compared answer) {
    Set<SentBatch> lost = new HashSet<>();
    for (int index = 0; index < batches.size(); index++) {
      if (answer.lost().get(index)) {
        lost.add(batches.get(index));
      }
    }
    return lost;
  }

  private boolean knowsLastBatch() throws SQLException {
    if (identity.rows().isEmpty() || search.isRecorded(stored.batch())) {
      return true;
    }
    RelayLease.BrokerRecord known = lease.recordOf(sent.broker());
    if (identity.fingerprint() == known.inheritedBatch()) {
      return true;
    }
    return identity.heartbeat() <= known.heartbeat()
        && (search.brokerWentBack() || (identity.holder() == known.holder() && !lacksKeptRow()));
  }

  private boolean shouldBeKept() {
    return sent.kept().isEnabled() && identity.previousSequence() != BatchIdentity.NOT_KEPT;
  }

  /**
   * The row is rightly absent if the relay stopped before deleting the batch's rows. A last batch
   * is recorded before its row expires.
   */
  private boolean lacksKeptRow() {
    boolean inFlight =
        undeleted.size() == identity.rows().size()
            && identity.previousSequence() == search.lastCommon().batch().sequence();
    return shouldBeKept() && !inFlight;
  }

  private Outcome changeSource() throws SQLException {
    if (!search.hasRecord()) {
      sent.writeLast(new LastBatch(new SentBatch(claimed.source(), 0, 0), 0, claimed.epoch()));
    }
    // A relay that keeps batches sends the rows again, which shows that their transactions have
    // survived.
    if (!sent.kept().isEnabled()) {
      context.sentMessages().addAndGet(store.delete(undeleted));
    }
    boolean rejected =
        new RestoredRowRejecter(store, lease, context)
            .rejectIfTooOld(
                search.senderLoss(context.wallClockMs()).fromMs(),
                stored.sentAtMs(),
                sent.kept().keepMs());
    lease.register(sent.broker(), claimed.source(), identity, false);
    log.warn(
        "outbox {}: broker {} has a batch that this database does not know, so the database was restored or copied. The source {} continues as {}. Rows that were waiting at the time of the backup or copy may arrive twice, with the same message id",
        context.name(),
        sent.broker(),
        claimed.source(),
        lease.at(sent.broker()).source());
    return rejected ? Outcome.REQUEUED : Outcome.CLAIM_AGAIN;
  }

  private Outcome adoptPosition() throws SQLException {
    boolean keep =
        !undeleted.isEmpty()
            && shouldBeKept()
            && !search.isKept(stored.batch())
            && !hasLostBatches();
    if (keep) {
      // A recorded batch without its kept row would count as not kept if the broker lost it.
      context.sentMessages().addAndGet(keepLastBatch());
      sent.writeLast(stored);
    } else {
      sent.writeLast(stored);
      context.sentMessages().addAndGet(store.delete(undeleted));
    }
    lease.register(sent.broker(), claimed.source(), identity, true);
    if (hasLostBatches()) {
      return requeueNext(Long.MAX_VALUE);
    }
    sent.onReconciled();
    return Outcome.AGREED;
  }

  private int keepLastBatch() throws SQLException {
    List<OutboxRow> rows = store.readWhole(undeleted);
    RowStore.requireAll(undeleted.size(), rows.size());
    return sent.add(stored.batch(), identity, rows);
  }

  /**
   * The newest batch returns first, so the newest kept batch is a lost one until all have returned.
   */
  private Outcome requeueNext(long belowNumber) throws SQLException {
    List<KeptBatch> next = sent.kept().before(sent.broker(), belowNumber, 1);
    if (next.isEmpty() || next.get(0).number() < search.firstLostNumber()) {
      return Outcome.REQUEUED;
    }
    sent.kept().requeue(sent.broker(), next.get(0));
    phase = new Requeuing(next.get(0).number());
    context.signal();
    return Outcome.PENDING;
  }

  private void logBrokerLoss(Loss loss) {
    log.warn(
        "outbox {}: broker {} went back in time, and has lost messages that were sent between {} and {}. {}",
        context.name(),
        sent.broker(),
        Instant.ofEpochMilli(loss.fromMs()),
        Instant.ofEpochMilli(loss.toMs()),
        loss.kind() == LossKind.BROKER_REPLAYED
            ? "The relay sends " + loss.messages() + " messages again"
            : "The database has not kept these messages; see docs/operating/recovery.md");
  }
}
