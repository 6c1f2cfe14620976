package io.escrowmq.storage.commitlog;

import io.escrowmq.rocksdb.files.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.engine.Preconditions;
import io.escrowmq.storage.commitlog.Overlay.Known;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import io.escrowmq.storage.commitlog.log.Op;
import io.escrowmq.storage.commitlog.views.BodyRef;
import io.escrowmq.storage.commitlog.views.Effect;
import io.escrowmq.storage.commitlog.views.HoldRow;
import io.escrowmq.storage.commitlog.views.QueueState;
import io.escrowmq.storage.commitlog.views.Views;
import java.util.Optional;

/**
 * Defines the effect of every mutation on the store, including all batches sequenced so far. The same code decides live batches and, given the recorded outcomes, replays frames. Sequencer thread only.
 */
final class MutationRules implements Preconditions.Known {

  /**
   * The outcome of one record, and its effect if it changes anything.
   */
  record Step(Outcome outcome, Optional<Effect> effect) {

    static Step nothing(Outcome outcome) {
      return new Step(outcome, Optional.empty());
    }

    static Step applied(Effect effect) {
      return new Step(Outcome.APPLIED, Optional.of(effect));
    }
  }

  private final Views views;
  private Overlay overlay = new Overlay();
  private long sequence;
  private long storeTimeMs;
  private long framePosition;

  MutationRules(Views views) {
    this.views = views;
  }

  /**
   * Starts a batch at the given time and log position, and returns its sequence number for {@link #applied(long)}.
   */
  long begin(long nowMs, long position) {
    storeTimeMs = nowMs;
    framePosition = position;
    return ++sequence;
  }

  /**
   * Records that the views contain all batches up to this sequence number.
   */
  void applied(long number) {
    overlay.forget(number);
  }

  /**
   * Discards all decisions whose effects are not in the views.
   */
  void backToApplied() {
    overlay = new Overlay();
    views.queues().backToApplied();
  }

  /**
   * Decides one record against the state that all earlier records have left.
   */
  Step decide(Op op) {
    return switch (op) {
      case Op.Append append -> append(append);
      case Op.Hold hold -> hold(hold.entry().id(), rowOf(hold));
      case Op.Release release -> release(release);
      case Op.Discard discard -> discard(discard);
      case Op.Reschedule change -> reschedule(change);
      case Op.Put put -> put(put);
      case Op.Delete delete -> {
        overlay.put(delete.table(), delete.key(), Optional.empty(), sequence);
        yield Step.applied(new Effect.RowDeleted(delete.table(), delete.key()));
      }
      case Op.Trim trim ->
          views
              .queues()
              .use(trim.queue())
              .map(queue -> Step.applied(new Effect.Trimmed(queue, trim.newMinOffset())))
              .orElseGet(() -> Step.nothing(Outcome.APPLIED));
      case Op.Begin begin -> begin(begin);
      case Op.Decided decided -> decided(decided);
      case Op.MoveHeld move -> moveHeld(move);
      case Op.MoveVisible move -> moveVisible(move);
      case Op.Expired expired ->
          Step.applied(
              new Effect.Expired(
                  expired.boundary(), expired.firstTimeMs(), expired.decisionsBeforeMs()));
    };
  }

  /**
   * Like {@link #decide}, but a recorded hold or decision applies even if an earlier decision for its id is still retained.
   */
  Step replay(Op op) {
    return switch (op) {
      case Op.Hold hold ->
          held(hold.entry().id(), rowOf(hold), known(hold.entry().id()).decision());
      case Op.Decided decided -> remembered(decided, known(decided.id()).decision());
      default -> decide(op);
    };
  }

  private Step append(Op.Append append) {
    long position = framePosition + append.recordAt();
    QueueState queue = views.queues().findOrCreate(append.queue(), position);
    BodyRef body = bodyOf(append, append.body());
    long timeMs = append.isRestored() ? append.storeTimeMs() : storeTimeMs;
    Effect.Visible visible = visible(queue, position, body, timeMs, append.keys());
    return new Step(Outcome.appended(visible.offset(), position), Optional.of(visible));
  }

  private Step begin(Op.Begin begin) {
    if (begin.firstOffset() == 0) {
      boolean begun = views.queues().use(begin.queue()).stream().anyMatch(QueueState::hasBegun);
      return Step.nothing(begun ? Outcome.NOT_APPLIED : Outcome.APPLIED);
    }
    QueueState queue = views.queues().findOrCreate(begin.queue(), framePosition + begin.recordAt());
    if (queue.hasBegun()) {
      return Step.nothing(Outcome.NOT_APPLIED);
    }
    queue.begin(begin.firstOffset());
    return Step.applied(new Effect.Begun(queue, begin.firstOffset()));
  }

  private Step hold(HoldId id, HoldRow row) {
    Known known = known(id);
    HoldStatus status = status(known);
    return status.equals(HoldStatus.UNKNOWN)
        ? held(id, row, known.decision())
        : Step.nothing(Outcome.of(status));
  }

  private Step held(HoldId id, HoldRow row, Optional<Decision> forgotten) {
    overlay.put(id, new Known(Optional.of(row), Optional.empty()), sequence);
    return Step.applied(new Effect.Held(id, row, forgotten));
  }

  private HoldRow rowOf(Op.Hold hold) {
    HoldEntry entry = hold.entry();
    if (entry.heldAtMs() == Op.OF_FRAME) {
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

  private Step decided(Op.Decided restored) {
    Known known = known(restored.id());
    HoldStatus status = status(known);
    return status.equals(HoldStatus.UNKNOWN)
        ? remembered(restored, known.decision())
        : Step.nothing(Outcome.of(status));
  }

  private Step remembered(Op.Decided restored, Optional<Decision> forgotten) {
    Decision decision = Decision.of(restored.status());
    overlay.put(restored.id(), new Known(Optional.empty(), Optional.of(decision)), sequence);
    return Step.applied(new Effect.Remembered(restored.id(), decision, forgotten));
  }

  private Step release(Op.Release release) {
    Known known = known(release.id());
    if (known.row().isEmpty()) {
      return Step.nothing(Outcome.of(status(known)));
    }
    HoldRow row = known.row().get();
    long position = framePosition + release.recordAt();
    QueueState queue = views.queues().findOrCreate(row.entry().queue(), position);
    Effect.Visible visible = visible(queue, position, row.body(), storeTimeMs, row.keys());
    Decision decision = new Decision(true, visible.offset(), position, storeTimeMs);
    overlay.put(release.id(), new Known(Optional.empty(), Optional.of(decision)), sequence);
    return new Step(
        Outcome.appended(visible.offset(), position),
        Optional.of(new Effect.Released(release.id(), row, decision, visible)));
  }

  private Step discard(Op.Discard discard) {
    Known known = known(discard.id());
    if (known.row().isEmpty()) {
      return Step.nothing(Outcome.of(status(known)));
    }
    Decision decision = Decision.discard(storeTimeMs);
    overlay.put(discard.id(), new Known(Optional.empty(), Optional.of(decision)), sequence);
    return Step.applied(new Effect.Discarded(discard.id(), known.row().get(), decision));
  }

  private Step reschedule(Op.Reschedule change) {
    Known known = known(change.id());
    if (known.row().isEmpty()) {
      return Step.nothing(Outcome.of(status(known)));
    }
    HoldRow before = known.row().get();
    HoldEntry after =
        before.entry().rescheduled(change.kind(), change.wakeAtMs(), change.attributes());
    return changed(change.id(), before, new HoldRow(after, before.body(), before.keys()));
  }

  private Step put(Op.Put put) {
    long version = framePosition + put.recordAt();
    TableRow row = new TableRow(put.key(), put.value(), version);
    overlay.put(put.table(), put.key(), Optional.of(row), sequence);
    return Step.applied(new Effect.RowPut(put.table(), put.key(), version, put.value()));
  }

  private Step moveHeld(Op.MoveHeld move) {
    Optional<HoldRow> row = known(move.id()).row();
    if (row.isEmpty() || row.get().body().position() != move.fromPosition()) {
      return Step.nothing(Outcome.of(Outcome.Result.UNKNOWN));
    }
    HoldRow before = row.get();
    BodyRef body = bodyOf(move, move.body());
    return changed(move.id(), before, new HoldRow(before.entry(), body, before.keys()));
  }

  private Step moveVisible(Op.MoveVisible move) {
    Optional<QueueState> queue = views.queues().find(move.queueUid());
    if (queue.isEmpty()) {
      return Step.nothing(Outcome.of(Outcome.Result.UNKNOWN));
    }
    return Step.applied(
        new Effect.BodyMoved(
            queue.get(), move.queueOffset(), move.fromPosition(), bodyOf(move, move.body())));
  }

  private Step changed(HoldId id, HoldRow before, HoldRow after) {
    overlay.put(id, new Known(Optional.of(after), Optional.empty()), sequence);
    return Step.applied(new Effect.Changed(id, before, after));
  }

  private static Effect.Visible visible(
      QueueState queue, long position, BodyRef body, long timeMs, IndexKeys keys) {
    return new Effect.Visible(queue, queue.takeOffset(), position, body, timeMs, keys);
  }

  private BodyRef bodyOf(Op op, Op.Body body) {
    return new BodyRef(framePosition + op.recordAt(), body.offset(), body.size());
  }

  private Known known(HoldId id) {
    Known lately = overlay.hold(id);
    if (lately != null) {
      return lately;
    }
    Optional<HoldRow> row = views.holds().find(id);
    if (row.isPresent()) {
      return new Known(row, Optional.empty());
    }
    Optional<Decision> decision = views.holds().decision(id);
    return decision.isPresent() ? new Known(Optional.empty(), decision) : Known.NOTHING;
  }

  @Override
  public Optional<TableRow> row(String table, Bytes key) {
    Overlay.KnownRow lately = overlay.row(table, key);
    return lately != null ? lately.row() : views.tables().get(table, key);
  }

  @Override
  public HoldStatus status(HoldId id) {
    return status(known(id));
  }

  private HoldStatus status(Known known) {
    if (known.row().isPresent()) {
      return HoldStatus.HELD;
    }
    Optional<Decision> decision = known.decision();
    return decision.isEmpty() || views.holds().isExpired(decision.get())
        ? HoldStatus.UNKNOWN
        : decision.get().status();
  }
}
