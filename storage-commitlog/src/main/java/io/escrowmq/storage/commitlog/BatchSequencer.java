package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Preconditions;
import io.escrowmq.storage.commitlog.log.FrameRingBuffer;
import io.escrowmq.storage.commitlog.log.FrameSealer;
import io.escrowmq.storage.commitlog.log.LogDevice;
import io.escrowmq.storage.commitlog.log.LogOp;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.log.LogTail;
import io.escrowmq.storage.commitlog.views.ViewEffect;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Takes batches from the ring buffer in the order in which their space was claimed. Decides the
 * outcome of each mutation, writes the offsets and the store time into the batch's frame, and
 * passes the frame to the log writer. Confined to the engine thread.
 */
final class BatchSequencer {

  /**
   * The maximum number of batches that the sequencer takes from the ring buffer before it wakes the
   * log writer. With a higher limit, the disk would be idle while the sequencer works.
   */
  private static final int MAX_BATCHES_PER_ROUND = 128;

  /**
   * While the next segment cannot be created, 1/32 of the active segment is reserved for batches
   * without messages.
   */
  private static final int RESERVE_DIVISOR = 32;

  private final FrameRingBuffer<SubmittedBatch> frameRingBuffer;
  private LogTail tail;
  private final LogOutput output;
  private final MutationRules rules;
  private final BatchCommitter committer;
  private final StoreClock clock;
  private FrameSealer ringSealer;
  private final WriteAdmissionControl admission;
  private final SyncScheduler syncScheduler;
  private long end;
  private long required;

  /** Creates a sequencer that appends after the last frame that recovery found. */
  BatchSequencer(
      RecoveredLog files,
      FrameRingBuffer<SubmittedBatch> frameRingBuffer,
      LogTail tail,
      BatchCommitter committer,
      WriteAdmissionControl admission,
      TimeSource time) {
    this.frameRingBuffer = frameRingBuffer;
    this.tail = tail;
    this.output = committer.output();
    this.rules = files.rules();
    this.committer = committer;
    this.admission = admission;
    this.clock = new StoreClock(frameRingBuffer, time, files.end().storeTimeMs());
    this.ringSealer = new FrameSealer(frameRingBuffer.view(), files.segments().storeId());
    this.syncScheduler = new SyncScheduler(frameRingBuffer, output, committer::pendingCount);
    this.end = output.written();
  }

  BatchCommitter committer() {
    return committer;
  }

  /** Returns the store time of the last frame, in milliseconds since the epoch. */
  long storeTimeMs() {
    return clock.nowMs();
  }

  /** Advances the clock to the store time of frames that another member wrote. */
  void advanceStoreTime(long timeMs) {
    clock.notBefore(timeMs);
  }

  /**
   * Forgets the offsets and outcomes assigned to batches that never reached the views, as after a
   * loss of leadership. The caller must have failed those batches first.
   *
   * @param appliedTail a tail at the log position up to which the views are current
   * @param storeId the current store id, since an empty store may have adopted another member's id
   */
  void resetToApplied(LogTail appliedTail, long storeId) {
    rules.resetToApplied();
    tail = appliedTail;
    ringSealer = new FrameSealer(frameRingBuffer.view(), storeId);
    end = output.written();
    required = end;
  }

  /** Returns whether a batch is ready and can be taken. */
  boolean hasWork() {
    return frameRingBuffer.peek() != null && !admission.isWaitingForSpace();
  }

  boolean isDrained() {
    return frameRingBuffer.isDrained();
  }

  /** Takes the batches that are ready. Returns false if there was none. */
  boolean takeReady() {
    checkSpaceAvailable();
    int taken = 0;
    SubmittedBatch next = frameRingBuffer.peek();
    while (next != null && taken < MAX_BATCHES_PER_ROUND && take(next)) {
      taken++;
      next = frameRingBuffer.peek();
    }
    syncScheduler.endRound(tail, taken > 0);
    return taken > 0;
  }

  /** See {@link SyncScheduler#writeInline}. */
  boolean writeInline() {
    return syncScheduler.writeInline();
  }

  /** Returns how long the engine thread may sleep if no batch arrives. */
  long idleNanos() {
    return syncScheduler.idleNanos();
  }

  /** Called when no batch has arrived for {@link #idleNanos()}. */
  void onIdle() {
    syncScheduler.syncDeferred(tail);
  }

  /**
   * Accepts messages again after the log ran out of space, once creating the next segment no longer
   * fails. A successful write is not used as the signal, because a small batch may still fit into
   * the active segment of a full disk.
   */
  private void checkSpaceAvailable() {
    if (admission.isShortOfSpace() && tail.failure().isEmpty()) {
      admission.onSpaceAvailable();
    }
  }

  /**
   * Sequences or fails the batch at the head of the ring buffer. Returns false, and leaves the
   * batch there, if the log has no space for the batch yet.
   */
  private boolean take(SubmittedBatch next) {
    clock.take();
    Optional<StorageException> refusal = output.refusal(next.epoch());
    if (refusal.isPresent()) {
      // Fails immediately, because the pending batches before this one may never complete.
      frameRingBuffer.advance(next.claimBytes());
      next.receipt().completeExceptionally(refusal.get());
      return true;
    }
    if (next.isEmpty()) {
      frameRingBuffer.advance(next.claimBytes());
      return true;
    }
    try {
      if (!hasRoom(next) && !roll(next.frameBytes())) {
        return handleOutOfSpace(next);
      }
      checkSpaceAvailable();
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
   * Returns whether the batch may use the active segment. If the next segment cannot be created,
   * the end of the active segment is reserved for batches without messages, such as transaction
   * decisions and consumer offsets.
   */
  private boolean hasRoom(SubmittedBatch next) {
    long reserve = (tail.active().end() - tail.active().base()) / RESERVE_DIVISOR;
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
              syncScheduler.submit(segment, position, frame, 0, frame.capacity(), true));
    } catch (IOException e) {
      throw StorageException.retriable(
          "cannot roll to the next segment: " + e.getMessage(),
          "Check the device that holds the data directory.",
          e);
    }
  }

  private boolean handleOutOfSpace(SubmittedBatch next) {
    Optional<StorageException> reason = tail.failure();
    admission.onOutOfSpace(reason);
    reason.ifPresent(cause -> drop(next, cause));
    return reason.isPresent();
  }

  private void drop(SubmittedBatch dropped, StorageException cause) {
    frameRingBuffer.advance(dropped.claimBytes());
    committer.add(PendingBatch.failed(dropped.receipt(), cause, end, required));
  }

  private void decide(SubmittedBatch batch) {
    long position = tail.position();
    long number = rules.begin(clock.nowMs(), position);
    Optional<List<Outcome>> rejected = Preconditions.evaluate(batch.mutations(), rules);
    if (rejected.isPresent()) {
      frameRingBuffer.advance(batch.claimBytes());
      syncScheduler.onBatchWithoutEffect(batch);
      WriteReceipt receipt = new WriteReceipt(false, clock.nowMs(), rejected.get());
      committer.add(
          new PendingBatch(batch.receipt(), receipt, null, List.of(), number, end, required));
      return;
    }
    ByteBuffer external = batch.external();
    int frameAt = external == null ? frameRingBuffer.offset(frameRingBuffer.head()) : 0;
    FrameSealer sealer = external == null ? ringSealer : ringSealer.over(external.duplicate());
    List<ViewEffect> effects = new ArrayList<>(batch.ops().size());
    List<Outcome> outcomes = decideOps(batch, sealer, frameAt, effects);
    boolean stored = !effects.isEmpty();
    frameRingBuffer.advance(batch.claimBytes());
    if (stored) {
      sealer.seal(
          frameAt, batch.ops().size(), position, frameTimeMs(batch), output.provenDurable());
      syncScheduler.submit(
          tail.active(),
          position,
          external,
          frameAt,
          batch.frameBytes(),
          syncScheduler.wantsSync(batch));
      tail.advance(batch.frameBytes());
      end = tail.position();
      required = batch.sync() ? end : required;
    } else {
      syncScheduler.onBatchWithoutEffect(batch);
    }
    WriteReceipt receipt = new WriteReceipt(true, clock.nowMs(), outcomes);
    committer.add(new PendingBatch(batch.receipt(), receipt, null, effects, number, end, required));
  }

  /**
   * Returns the time for the frame header. A frame that contains only restored messages (copied
   * from another store) takes the original store time of its last message, so that retention
   * expires its segment by the age of the messages.
   */
  private long frameTimeMs(SubmittedBatch batch) {
    return isRestored(batch.ops().getFirst())
            && batch.ops().stream().allMatch(BatchSequencer::isRestored)
            && batch.ops().getLast() instanceof LogOp.Append last
        ? last.storeTimeMs()
        : clock.nowMs();
  }

  private static boolean isRestored(LogOp op) {
    return op instanceof LogOp.Append append && append.isRestored();
  }

  /**
   * Determines the outcome and the queue offset of each record in order, writes both into the
   * frame, and returns one outcome per mutation.
   */
  private List<Outcome> decideOps(
      SubmittedBatch batch, FrameSealer sealer, int frameAt, List<ViewEffect> effects) {
    List<Outcome> outcomes = new ArrayList<>(Math.max(batch.mutations().size(), 1));
    List<LogOp> ops = batch.ops();
    int mutation = 0;
    for (int i = 0; i < ops.size(); i++) {
      mutation = OutcomeCodes.skipPreconditions(batch.mutations(), mutation, outcomes);
      MutationRules.RecordResult recordResult = rules.decide(ops.get(i));
      outcomes.add(recordResult.outcome());
      mutation++;
      long offset = Math.max(recordResult.outcome().queueOffset(), 0);
      int code = recordResult.effect().isPresent() ? OutcomeCodes.APPLIED : OutcomeCodes.NO_EFFECT;
      sealer.decide(frameAt, i, code, offset);
      stamp(sealer, frameAt, ops.get(i), recordResult);
      recordResult.effect().ifPresent(effects::add);
    }
    OutcomeCodes.skipPreconditions(batch.mutations(), mutation, outcomes);
    return outcomes;
  }

  private void stamp(
      FrameSealer sealer, int frameAt, LogOp op, MutationRules.RecordResult recordResult) {
    if (op instanceof LogOp.Append || op instanceof LogOp.AppendBatch) {
      sealer.stampAppend(
          frameAt + op.recordAt(),
          recordResult.outcome().queueOffset(),
          recordResult.outcome().position(),
          op instanceof LogOp.Append append && append.isRestored()
              ? append.storeTimeMs()
              : clock.nowMs());
    } else if (op instanceof LogOp.Release) {
      long uid =
          recordResult.effect().orElse(null) instanceof ViewEffect.Released released
              ? released.visible().queue().uid()
              : 0;
      sealer.stampRelease(frameAt + op.recordAt(), uid, recordResult.outcome().queueOffset());
    }
  }
}
