package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Preconditions;
import io.escrowmq.storage.commitlog.log.FrameSealer;
import io.escrowmq.storage.commitlog.log.LogDevice;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.log.LogTail;
import io.escrowmq.storage.commitlog.log.Op;
import io.escrowmq.storage.commitlog.log.Ring;
import io.escrowmq.storage.commitlog.views.Effect;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Takes batches from the ring in claim order, decides and stamps them, and passes their frames to the writer. Confined to the engine thread.
 */
final class Sequencer {

  /**
   * The writer is woken after each round, so a long round would leave the device idle.
   */
  private static final int MOST_PER_ROUND = 128;

  /**
   * The segment size divided by this number is reserved for batches without messages while no next segment can be created.
   */
  private static final int RESERVED_PART = 32;

  private final Ring<Submission> ring;
  private LogTail tail;
  private final LogOutput output;
  private final MutationRules rules;
  private final Committer committer;
  private final StoreClock clock;
  private FrameSealer ringSealer;
  private final AdmissionControl admission;
  private final WriterFeed feed;
  private long end;
  private long required;

  /**
   * Creates a sequencer that continues where recovery ended; the next frame is placed at the tail.
   */
  Sequencer(
      RecoveredLog files,
      Ring<Submission> ring,
      LogTail tail,
      Committer committer,
      AdmissionControl admission,
      TimeSource time) {
    this.ring = ring;
    this.tail = tail;
    this.output = committer.output();
    this.rules = files.rules();
    this.committer = committer;
    this.admission = admission;
    this.clock = new StoreClock(ring, time, files.end().storeTimeMs());
    this.ringSealer = new FrameSealer(ring.view(), files.segments().storeId());
    this.feed = new WriterFeed(ring, output);
    this.end = output.written();
  }

  Committer committer() {
    return committer;
  }

  /**
   * Returns the store time of the last frame, in milliseconds since the epoch.
   */
  long storeTimeMs() {
    return clock.nowMs();
  }

  /**
   * Advances the clock to the store time of frames that another member wrote.
   */
  void noteStoreTime(long timeMs) {
    clock.notBefore(timeMs);
  }

  /**
   * Discards the decisions that are not in the views; none of their batches may be pending.
   * @param appliedTail a tail at the applied position
   * @param storeId the current store id, since an empty store may have adopted that of another member
   */
  void backToApplied(LogTail appliedTail, long storeId) {
    rules.backToApplied();
    tail = appliedTail;
    ringSealer = new FrameSealer(ring.view(), storeId);
    end = output.written();
    required = end;
  }

  /**
   * Returns whether a batch is ready and can be taken.
   */
  boolean hasWork() {
    return ring.peek() != null && !admission.isWaitingForRoom();
  }

  boolean isDrained() {
    return ring.isDrained();
  }

  /**
   * Takes the batches that are ready. Returns false if there was none.
   */
  boolean takeReady() {
    noteRoom();
    int taken = 0;
    Submission next = ring.peek();
    while (next != null && taken < MOST_PER_ROUND && take(next)) {
      taken++;
      next = ring.peek();
    }
    feed.endRound(tail, taken > 0);
    return taken > 0;
  }

  /**
   * Returns how long the engine thread may sleep if no batch arrives.
   */
  long idleNanos() {
    return feed.idleNanos();
  }

  /**
   * Called when no batch has arrived for {@link #idleNanos()}.
   */
  void nothingCame() {
    feed.endPatience(tail);
  }

  /**
   * Checks the segment supply, because a small batch that still fits does not prove that the log can grow again.
   */
  private void noteRoom() {
    if (admission.isImpeded() && tail.failure().isEmpty()) {
      admission.roomAgain();
    }
  }

  /**
   * Returns false if the log has no space for the batch yet.
   */
  private boolean take(Submission next) {
    clock.take();
    Optional<StorageException> refusal = output.refusal(next.epoch());
    if (refusal.isPresent()) {
      // Fails immediately, because the pending batches before this one may never complete.
      ring.advance(next.claimBytes());
      next.receipt().completeExceptionally(refusal.get());
      return true;
    }
    if (next.isEmpty()) {
      ring.advance(next.claimBytes());
      return true;
    }
    try {
      if (!hasRoom(next) && !roll(next.frameBytes())) {
        return noRoom(next);
      }
      noteRoom();
      decide(next);
    } catch (StorageException.Fenced fenced) {
      drop(next, fenced);
    } catch (RuntimeException | Error e) {
      // This failure stops the engine. The sender is notified here, whether or not the batch is
      // still in the ring.
      next.receipt().completeExceptionally(LogDevice.failureOf(e));
      throw e;
    }
    return true;
  }

  /**
   * If no next segment can be created, the end of the active segment is reserved for decisions and offsets.
   */
  private boolean hasRoom(Submission next) {
    long reserve = (tail.active().end() - tail.active().base()) / RESERVED_PART;
    return tail.hasRoom(next.frameBytes() + reserve)
        || tail.hasRoom(next.frameBytes())
            && (tail.failure().isEmpty()
                || next.mutations().isEmpty()
                || !new WriteBatch(next.mutations(), Optional.empty()).carriesMessages());
  }

  private boolean roll(int frameBytes) {
    try {
      return tail.roll(
          frameBytes,
          clock.nowMs(),
          (segment, position, frame) ->
              feed.submit(segment, position, frame, 0, frame.capacity(), true));
    } catch (IOException e) {
      throw StorageException.retriable(
          "cannot replace a segment: " + e.getMessage(),
          "Check the device that holds the data directory.",
          e);
    }
  }

  private boolean noRoom(Submission next) {
    Optional<StorageException> reason = tail.failure();
    admission.waitForRoom(reason);
    reason.ifPresent(why -> drop(next, why));
    return reason.isPresent();
  }

  private void drop(Submission dropped, StorageException why) {
    ring.advance(dropped.claimBytes());
    committer.add(Pending.failed(dropped.receipt(), why, end, required));
  }

  private void decide(Submission batch) {
    long position = tail.position();
    long number = rules.begin(clock.nowMs(), position);
    Optional<List<Outcome>> rejected = Preconditions.judge(batch.mutations(), rules);
    if (rejected.isPresent()) {
      ring.advance(batch.claimBytes());
      feed.stoodBehind(batch);
      WriteReceipt receipt = new WriteReceipt(false, clock.nowMs(), rejected.get());
      committer.add(Pending.done(batch.receipt(), receipt, List.of(), number).at(end, required));
      return;
    }
    ByteBuffer external = batch.external();
    int frameAt = external == null ? ring.offset(ring.head()) : 0;
    FrameSealer sealer = external == null ? ringSealer : ringSealer.over(external.duplicate());
    List<Effect> effects = new ArrayList<>(batch.ops().size());
    List<Outcome> outcomes = decideOps(batch, sealer, frameAt, effects);
    boolean stored = !effects.isEmpty();
    ring.advance(batch.claimBytes());
    if (stored) {
      sealer.seal(
          frameAt, batch.ops().size(), position, frameTimeMs(batch), output.provenDurable());
      feed.submit(
          tail.active(), position, external, frameAt, batch.frameBytes(), feed.wantsSync(batch));
      tail.advance(batch.frameBytes());
      end = tail.position();
      required = batch.sync() ? end : required;
    } else {
      feed.stoodBehind(batch);
    }
    WriteReceipt receipt = new WriteReceipt(true, clock.nowMs(), outcomes);
    committer.add(Pending.done(batch.receipt(), receipt, effects, number).at(end, required));
  }

  /**
   * Returns the time for the frame header. A frame that contains only restored messages takes their time, so that retention expires its segment by the age of the messages.
   */
  private long frameTimeMs(Submission batch) {
    return isRestored(batch.ops().getFirst())
            && batch.ops().stream().allMatch(Sequencer::isRestored)
            && batch.ops().getLast() instanceof Op.Append last
        ? last.storeTimeMs()
        : clock.nowMs();
  }

  private static boolean isRestored(Op op) {
    return op instanceof Op.Append append && append.isRestored();
  }

  /**
   * Decides the records in order, and returns one outcome per mutation.
   */
  private List<Outcome> decideOps(
      Submission batch, FrameSealer sealer, int frameAt, List<Effect> effects) {
    List<Outcome> outcomes = new ArrayList<>(Math.max(batch.mutations().size(), 1));
    List<Op> ops = batch.ops();
    int mutation = 0;
    for (int i = 0; i < ops.size(); i++) {
      mutation = Outcomes.skipPreconditions(batch.mutations(), mutation, outcomes);
      MutationRules.Step step = rules.decide(ops.get(i));
      outcomes.add(step.outcome());
      mutation++;
      long offset = Math.max(step.outcome().queueOffset(), 0);
      int code = step.effect().isPresent() ? Outcomes.APPLIED : Outcomes.NO_EFFECT;
      sealer.decide(frameAt, i, code, offset);
      stamp(sealer, frameAt, ops.get(i), step);
      step.effect().ifPresent(effects::add);
    }
    Outcomes.skipPreconditions(batch.mutations(), mutation, outcomes);
    return outcomes;
  }

  private void stamp(FrameSealer sealer, int frameAt, Op op, MutationRules.Step step) {
    if (op instanceof Op.Append append) {
      sealer.stampAppend(
          frameAt + op.recordAt(),
          step.outcome().queueOffset(),
          step.outcome().position(),
          append.isRestored() ? append.storeTimeMs() : clock.nowMs());
    } else if (op instanceof Op.Release) {
      long uid =
          step.effect().orElse(null) instanceof Effect.Released released
              ? released.visible().queue().uid()
              : 0;
      sealer.stampRelease(frameAt + op.recordAt(), uid, step.outcome().queueOffset());
    }
  }
}
