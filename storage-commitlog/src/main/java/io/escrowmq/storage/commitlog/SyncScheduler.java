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
 * Passes finished frames to the log writer, and decides when the log is synced. The sync of a batch
 * that no client waits for, such as a transaction's commit, is deferred until the next batch. The
 * reason is that a producer begins its next transaction right after a commit, and would otherwise
 * wait for two consecutive syncs.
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
   * The maximum number of sequencer rounds by which a sync is deferred, if batches keep arriving
   * but none of them requests a sync.
   */
  private static final int MAX_DEFERRED_ROUNDS = 16;

  /**
   * The engine thread writes the log itself only while at most this many batches are pending.
   * Before writing, the engine thread applies the batches that are already durable, and applying
   * this many delays the write for about as long as waking the writer thread.
   */
  static final int MAX_INLINE_BATCHES = 16;

  /** The engine thread writes the log itself only while at most this many bytes are unwritten. */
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

  /**
   * Queues a write request. After the write, the writer releases all ring buffer space that the
   * sequencer has consumed so far.
   */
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
   * Ends the deferral of a sync if a client waits for a batch that changed nothing. Such a batch
   * needs no sync itself, but completes only after all earlier batches.
   */
  void onBatchWithoutEffect(SubmittedBatch batch) {
    if (deferredRounds > 0 && !batch.deferSync()) {
      deferredRounds = MAX_DEFERRED_ROUNDS;
    }
  }

  /**
   * Ends a round of the sequencer, and starts a write unless all new frames have a deferred sync.
   */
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
      // This empty request is queued after the deferred batches, so its sync covers them whether or
      // not the writer has already written them.
      submit(tail.active(), tail.position(), null, 0, 0, true);
      startWrite(tail);
    }
  }

  /**
   * Writes, on the engine thread, the frames that {@code startWrite} did not leave to the writer
   * thread. Returns false if there were none.
   */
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
