package io.escrowmq.storage.commitlog;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.engine.Preconditions;
import io.escrowmq.storage.commitlog.PendingStateOverlay.HoldState;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import io.escrowmq.storage.commitlog.log.LogOp;
import io.escrowmq.storage.commitlog.views.BodyRef;
import io.escrowmq.storage.commitlog.views.HoldRow;
import io.escrowmq.storage.commitlog.views.LogViews;
import io.escrowmq.storage.commitlog.views.QueueState;
import io.escrowmq.storage.commitlog.views.ViewEffect;
import java.util.Optional;

/**
 * Determines the effect of each mutation from the store's state, which includes all batches
 * sequenced so far. Live batches and frames that are replayed from the log both pass through this
 * class. Confined to the engine thread.
 */
final class MutationRules implements Preconditions.Known {

  /** The outcome of one record, and its effect if it changes anything. */
  record RecordResult(Outcome outcome, Optional<ViewEffect> effect) {

    static RecordResult nothing(Outcome outcome) {
      return new RecordResult(outcome, Optional.empty());
    }

    static RecordResult applied(ViewEffect effect) {
      return new RecordResult(Outcome.APPLIED, Optional.of(effect));
    }
  }

  private final LogViews views;
  private PendingStateOverlay overlay = new PendingStateOverlay();
  private long sequence;
  private long storeTimeMs;
  private long framePosition;

  MutationRules(LogViews views) {
    this.views = views;
  }

  /**
   * Starts a batch at the given time and log position, and returns its sequence number for {@link
   * #applied(long)}.
   */
  long begin(long nowMs, long position) {
    storeTimeMs = nowMs;
    framePosition = position;
    return ++sequence;
  }

  /** Records that the views contain all batches up to this sequence number. */
  void applied(long number) {
    overlay.removeUpTo(number);
  }

  /** Forgets the effects of all batches that were sequenced but never applied to the views. */
  void resetToApplied() {
    overlay = new PendingStateOverlay();
    views.queuesView().resetToApplied();
  }

  /**
   * Determines the outcome and effect of one record, given the state that results from all earlier
   * records.
   */
  RecordResult decide(LogOp op) {
    return switch (op) {
      case LogOp.Append append -> append(append);
      case LogOp.AppendBatch batch -> appendBatch(batch);
      case LogOp.Hold hold -> hold(hold.entry().id(), rowOf(hold));
      case LogOp.Release release -> release(release);
      case LogOp.Discard discard -> discard(discard);
      case LogOp.Reschedule change -> reschedule(change);
      case LogOp.Put put -> put(put);
      case LogOp.Delete delete -> {
        overlay.put(delete.table(), delete.key(), Optional.empty(), sequence);
        yield RecordResult.applied(new ViewEffect.RowDeleted(delete.table(), delete.key()));
      }
      case LogOp.Trim trim ->
          views
              .queuesView()
              .findForUpdate(trim.queue())
              .map(
                  queue -> RecordResult.applied(new ViewEffect.Trimmed(queue, trim.newMinOffset())))
              .orElseGet(() -> RecordResult.nothing(Outcome.APPLIED));
      case LogOp.Begin begin -> begin(begin);
      case LogOp.Decided decided -> decided(decided);
      case LogOp.MoveHeld move -> moveHeld(move);
      case LogOp.MoveVisible move -> moveVisible(move);
      case LogOp.Expired expired ->
          RecordResult.applied(
              new ViewEffect.Expired(
                  expired.boundary(), expired.firstTimeMs(), expired.decisionsBeforeMs()));
    };
  }

  /**
   * Like {@link #decide}, for a record from the log that is known to have taken effect. A hold or a
   * restored decision is therefore applied even if an older decision for its id is still stored:
   * that decision had expired when the record was written.
   */
  RecordResult replay(LogOp op) {
    return switch (op) {
      case LogOp.Hold hold ->
          held(hold.entry().id(), rowOf(hold), stateOf(hold.entry().id()).decision());
      case LogOp.Decided decided -> restoreDecision(decided, stateOf(decided.id()).decision());
      default -> decide(op);
    };
  }

  private RecordResult append(LogOp.Append append) {
    long position = framePosition + append.recordAt();
    QueueState queue = views.queuesView().findOrCreate(append.queue(), position);
    BodyRef body = bodyOf(append, append.body());
    long timeMs = append.isRestored() ? append.storeTimeMs() : storeTimeMs;
    ViewEffect.Visible visible = visible(queue, position, body, timeMs, append.keys());
    return new RecordResult(Outcome.appended(visible.offset(), position), Optional.of(visible));
  }

  private RecordResult appendBatch(LogOp.AppendBatch batch) {
    long position = framePosition + batch.recordAt();
    QueueState queue = views.queuesView().findOrCreate(batch.queue(), position);
    long offset = queue.takeOffsets(batch.entries());
    BodyRef body = bodyOf(batch, batch.body());
    return new RecordResult(
        Outcome.appended(offset, position),
        Optional.of(
            new ViewEffect.Visible(
                queue, offset, position, body, storeTimeMs, batch.keys(), batch.entries())));
  }

  private RecordResult begin(LogOp.Begin begin) {
    if (begin.firstOffset() == 0) {
      boolean begun =
          views.queuesView().findForUpdate(begin.queue()).stream().anyMatch(QueueState::hasBegun);
      return RecordResult.nothing(begun ? Outcome.NOT_APPLIED : Outcome.APPLIED);
    }
    QueueState queue =
        views.queuesView().findOrCreate(begin.queue(), framePosition + begin.recordAt());
    if (queue.hasBegun()) {
      return RecordResult.nothing(Outcome.NOT_APPLIED);
    }
    queue.begin(begin.firstOffset());
    return RecordResult.applied(new ViewEffect.QueueBegun(queue, begin.firstOffset()));
  }

  private RecordResult hold(HoldId id, HoldRow row) {
    HoldState holdState = stateOf(id);
    HoldStatus status = status(holdState);
    return status.equals(HoldStatus.UNKNOWN)
        ? held(id, row, holdState.decision())
        : RecordResult.nothing(Outcome.of(status));
  }

  private RecordResult held(HoldId id, HoldRow row, Optional<HoldDecision> expired) {
    overlay.put(id, new HoldState(Optional.of(row), Optional.empty()), sequence);
    return RecordResult.applied(new ViewEffect.Held(id, row, expired));
  }

  private HoldRow rowOf(LogOp.Hold hold) {
    HoldEntry entry = hold.entry();
    if (entry.heldAtMs() == LogOp.OF_FRAME) {
      entry =
          new HoldEntry(
              entry.id(),
              entry.queue(),
              entry.kind(),
              storeTimeMs,
              entry.wakeAtMs(),
              entry.attributes());
    }
    return new HoldRow(entry, bodyOf(hold, hold.body()), hold.keys());
  }

  private RecordResult decided(LogOp.Decided restored) {
    HoldState holdState = stateOf(restored.id());
    HoldStatus status = status(holdState);
    return status.equals(HoldStatus.UNKNOWN)
        ? restoreDecision(restored, holdState.decision())
        : RecordResult.nothing(Outcome.of(status));
  }

  private RecordResult restoreDecision(LogOp.Decided restored, Optional<HoldDecision> expired) {
    HoldDecision decision = HoldDecision.of(restored.status());
    overlay.put(restored.id(), new HoldState(Optional.empty(), Optional.of(decision)), sequence);
    return RecordResult.applied(new ViewEffect.DecisionRestored(restored.id(), decision, expired));
  }

  private RecordResult release(LogOp.Release release) {
    HoldState holdState = stateOf(release.id());
    if (holdState.row().isEmpty()) {
      return RecordResult.nothing(Outcome.of(status(holdState)));
    }
    HoldRow row = holdState.row().get();
    long position = framePosition + release.recordAt();
    QueueState queue = views.queuesView().findOrCreate(row.entry().queue(), position);
    ViewEffect.Visible visible = visible(queue, position, row.body(), storeTimeMs, row.keys());
    HoldDecision decision = new HoldDecision(true, visible.offset(), position, storeTimeMs);
    overlay.put(release.id(), new HoldState(Optional.empty(), Optional.of(decision)), sequence);
    return new RecordResult(
        Outcome.appended(visible.offset(), position),
        Optional.of(new ViewEffect.Released(release.id(), row, decision, visible)));
  }

  private RecordResult discard(LogOp.Discard discard) {
    HoldState holdState = stateOf(discard.id());
    if (holdState.row().isEmpty()) {
      return RecordResult.nothing(Outcome.of(status(holdState)));
    }
    HoldDecision decision = HoldDecision.discard(storeTimeMs);
    overlay.put(discard.id(), new HoldState(Optional.empty(), Optional.of(decision)), sequence);
    return RecordResult.applied(
        new ViewEffect.Discarded(discard.id(), holdState.row().get(), decision));
  }

  private RecordResult reschedule(LogOp.Reschedule change) {
    HoldState holdState = stateOf(change.id());
    if (holdState.row().isEmpty()) {
      return RecordResult.nothing(Outcome.of(status(holdState)));
    }
    HoldRow before = holdState.row().get();
    HoldEntry after =
        before.entry().rescheduled(change.kind(), change.wakeAtMs(), change.attributes());
    return changed(change.id(), before, new HoldRow(after, before.body(), before.keys()));
  }

  private RecordResult put(LogOp.Put put) {
    long version = framePosition + put.recordAt();
    TableRow row = new TableRow(put.key(), put.value(), version);
    overlay.put(put.table(), put.key(), Optional.of(row), sequence);
    return RecordResult.applied(
        new ViewEffect.RowPut(put.table(), put.key(), version, put.value()));
  }

  private RecordResult moveHeld(LogOp.MoveHeld move) {
    Optional<HoldRow> row = stateOf(move.id()).row();
    if (row.isEmpty() || row.get().body().position() != move.fromPosition()) {
      return RecordResult.nothing(Outcome.of(Outcome.Result.UNKNOWN));
    }
    HoldRow before = row.get();
    BodyRef body = bodyOf(move, move.body());
    return changed(move.id(), before, new HoldRow(before.entry(), body, before.keys()));
  }

  private RecordResult moveVisible(LogOp.MoveVisible move) {
    Optional<QueueState> queue = views.queuesView().find(move.queueUid());
    if (queue.isEmpty()) {
      return RecordResult.nothing(Outcome.of(Outcome.Result.UNKNOWN));
    }
    return RecordResult.applied(
        new ViewEffect.BodyMoved(
            queue.get(), move.queueOffset(), move.fromPosition(), bodyOf(move, move.body())));
  }

  private RecordResult changed(HoldId id, HoldRow before, HoldRow after) {
    overlay.put(id, new HoldState(Optional.of(after), Optional.empty()), sequence);
    return RecordResult.applied(new ViewEffect.HoldChanged(id, before, after));
  }

  private static ViewEffect.Visible visible(
      QueueState queue, long position, BodyRef body, long timeMs, IndexKeys keys) {
    return new ViewEffect.Visible(queue, queue.takeOffsets(1), position, body, timeMs, keys);
  }

  private BodyRef bodyOf(LogOp op, LogOp.Body body) {
    return new BodyRef(framePosition + op.recordAt(), body.offset(), body.size());
  }

  private HoldState stateOf(HoldId id) {
    HoldState recent = overlay.hold(id);
    if (recent != null) {
      return recent;
    }
    Optional<HoldRow> row = views.holdsView().find(id);
    if (row.isPresent()) {
      return new HoldState(row, Optional.empty());
    }
    Optional<HoldDecision> decision = views.holdsView().decision(id);
    return decision.isPresent() ? new HoldState(Optional.empty(), decision) : HoldState.NOTHING;
  }

  @Override
  public Optional<TableRow> row(String table, Bytes key) {
    PendingStateOverlay.RowState recent = overlay.row(table, key);
    return recent != null ? recent.row() : views.tables().get(table, key);
  }

  @Override
  public HoldStatus status(HoldId id) {
    return status(stateOf(id));
  }

  private HoldStatus status(HoldState holdState) {
    if (holdState.row().isPresent()) {
      return HoldStatus.HELD;
    }
    Optional<HoldDecision> decision = holdState.decision();
    return decision.isEmpty() || views.holdsView().isExpired(decision.get())
        ? HoldStatus.UNKNOWN
        : decision.get().status();
  }
}
