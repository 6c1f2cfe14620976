package io.escrowmq.storage.commitlog;

import io.escrowmq.storage.commitlog.log.FrameRingBuffer;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.log.LogSegment;
import io.escrowmq.storage.commitlog.log.LogTail;
import io.escrowmq.storage.commitlog.log.LogWriter;
import java.nio.ByteBuffer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes sealed frames to the writer, and wakes the writer when a caller is waiting for them. A
 * batch that no caller waits for shares the sync of the next batch: a producer that commits a
 * transaction begins another right away, and would otherwise wait for two consecutive syncs.
 *
 * <p>Under a light load the engine thread writes and syncs the frames itself, because waking the
 * writer and being woken by the writer takes more processor time than all other work on a few
 * batches. Under a heavier load the writer syncs one group while the engine thread commits the
 * previous one. Confined to the engine thread.
 */
final class SyncScheduler {

  /** How long a deferred sync waits for another batch while the engine is idle. */
  private static final long MAX_SYNC_DELAY_NANOS = 300_000;

  /**
   * How many rounds a deferred sync waits while other batches keep arriving and none triggers a
   * sync.
   */
  private static final int MAX_DEFERRED_ROUNDS = 16;

  /**
   * The maximum number of uncompleted batches with which the engine thread writes inline.
   * Committing this many before the write delays the write about as long as waking a thread would.
   */
  static final int MAX_INLINE_BATCHES = 16;

  /** The maximum number of unwritten bytes with which the engine thread writes inline. */
  static final int MAX_INLINE_BYTES = 64 << 10;

  private final FrameRingBuffer<SubmittedBatch> frameRingBuffer;
  private final LogOutput output;
  private final IntSupplier pendingBatches;
  private long handedOver;

  /** The number of rounds since a batch with a deferred sync was taken; 0 if there is none. */
  private int deferredRounds;

  /** Whether a caller is waiting for frames submitted since the writer was last woken. */
  private boolean urgent;

  /** Whether submitted frames are waiting for {@link #writeInline}. */
  private boolean inlineDue;

  /**
   * Creates a scheduler for the output.
   *
   * @param pendingBatches returns the number of batches that are sequenced but not completed
   */
  SyncScheduler(
      FrameRingBuffer<SubmittedBatch> frameRingBuffer,
      LogOutput output,
      IntSupplier pendingBatches) {
    this.pendingBatches = pendingBatches;
    this.frameRingBuffer = frameRingBuffer;
    this.output = output;
  }

  /** Passes a log chunk to the writer. The chunk covers all ring space before the ring's head. */
  void submit(
      LogSegment segment,
      long position,
      @Nullable ByteBuffer external,
      int offset,
      int length,
      boolean sync) {
    handedOver = frameRingBuffer.head();
    output.submit(
        new LogWriter.WriteRequest(segment, position, external, offset, length, handedOver, sync));
  }

  /** Returns whether the batch triggers a sync of its own. */
  boolean wantsSync(SubmittedBatch batch) {
    if (batch.sync() && batch.deferSync()) {
      deferredRounds = Math.max(1, deferredRounds);
      return false;
    }
    // This sync also covers all earlier batches, which must complete before this batch can.
    boolean sync = batch.sync() || deferredRounds > 0;
    urgent = true;
    deferredRounds = 0;
    return sync;
  }

  /**
   * Handles a batch that changed nothing. It completes only after all earlier batches, including
   * those with a deferred sync.
   */
  void onBatchWithoutEffect(SubmittedBatch batch) {
    if (deferredRounds > 0 && !batch.deferSync()) {
      deferredRounds = MAX_DEFERRED_ROUNDS;
    }
  }

  /** Ends a round of the sequencer, and starts a write unless all submitted frames can wait. */
  void endRound(LogTail tail, boolean taken) {
    if (handedOver < frameRingBuffer.head()) {
      submit(tail.active(), tail.position(), null, 0, 0, false);
    }
    if (urgent || deferredRounds == 0) {
      urgent = false;
      startWrite(tail);
    }
    if (deferredRounds > 0 && taken && ++deferredRounds > MAX_DEFERRED_ROUNDS) {
      syncDeferred(tail);
    }
  }

  /** Returns how long the engine thread may sleep if no batch arrives. */
  long idleNanos() {
    return deferredRounds == 0 ? EngineThread.IDLE_NANOS : MAX_SYNC_DELAY_NANOS;
  }

  /** Requests the deferred sync, because no other batch has triggered one. */
  void syncDeferred(LogTail tail) {
    if (deferredRounds > 0) {
      deferredRounds = 0;
      // The request is queued after the deferred batches, so it covers them regardless of the
      // writer's progress.
      submit(tail.active(), tail.position(), null, 0, 0, true);
      startWrite(tail);
    }
  }

  /** Writes the frames for which the writer was not woken. Returns false if there were none. */
  boolean writeInline() {
    if (!inlineDue) {
      return false;
    }
    inlineDue = false;
    output.writeInline();
    return true;
  }

  private void startWrite(LogTail tail) {
    inlineDue =
        output.canWriteInline()
            && pendingBatches.getAsInt() <= MAX_INLINE_BATCHES
            && tail.position() - output.written() <= MAX_INLINE_BYTES;
    if (!inlineDue) {
      output.wake();
    }
  }
}
