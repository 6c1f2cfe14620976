package io.escrowmq.storage.commitlog;

import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.log.LogTail;
import io.escrowmq.storage.commitlog.log.LogWriter;
import io.escrowmq.storage.commitlog.log.Ring;
import io.escrowmq.storage.commitlog.log.Segment;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Passes sealed frames to the writer, and wakes the writer when a caller is waiting for them. A batch that no caller waits for shares the sync of the next batch: a producer that commits a transaction begins another right away, and would otherwise wait for two consecutive syncs. Confined to the engine thread.
 */
final class WriterFeed {

  /**
   * How long a deferred sync waits for another batch while the engine is idle.
   */
  private static final long PATIENCE_NANOS = 300_000;

  /**
   * How many rounds a deferred sync waits while other batches keep arriving and none triggers a sync.
   */
  private static final int MOST_PATIENT_ROUNDS = 16;

  private final Ring<Submission> ring;
  private final LogOutput output;
  private long handedOver;

  /**
   * The number of rounds since a batch with a deferred sync was taken; 0 if there is none.
   */
  private int patientRounds;

  /**
   * Whether a caller is waiting for frames submitted since the writer was last woken.
   */
  private boolean urgent;

  WriterFeed(Ring<Submission> ring, LogOutput output) {
    this.ring = ring;
    this.output = output;
  }

  /**
   * Passes a log chunk to the writer. The chunk covers all ring space before the ring's head.
   */
  void submit(
      Segment segment,
      long position,
      @Nullable ByteBuffer external,
      int offset,
      int length,
      boolean sync) {
    handedOver = ring.head();
    output.submit(
        new LogWriter.Piece(segment, position, external, offset, length, handedOver, sync));
  }

  /**
   * Returns whether the batch triggers a sync of its own.
   */
  boolean wantsSync(Submission batch) {
    if (batch.sync() && batch.patient()) {
      patientRounds = Math.max(1, patientRounds);
      return false;
    }
    // This sync also covers all earlier batches, which must complete before this batch can.
    boolean sync = batch.sync() || patientRounds > 0;
    urgent = true;
    patientRounds = 0;
    return sync;
  }

  /**
   * Handles a batch that changed nothing. It completes only after all earlier batches, including those with a deferred sync.
   */
  void stoodBehind(Submission batch) {
    if (patientRounds > 0 && !batch.patient()) {
      patientRounds = MOST_PATIENT_ROUNDS;
    }
  }

  /**
   * Ends a round of the sequencer, and wakes the writer unless all submitted frames can wait.
   */
  void endRound(LogTail tail, boolean taken) {
    if (handedOver < ring.head()) {
      submit(tail.active(), tail.position(), null, 0, 0, false);
    }
    if (urgent || patientRounds == 0) {
      urgent = false;
      output.wake();
    }
    if (patientRounds > 0 && taken && ++patientRounds > MOST_PATIENT_ROUNDS) {
      endPatience(tail);
    }
  }

  /**
   * Returns how long the engine thread may sleep if no batch arrives.
   */
  long idleNanos() {
    return patientRounds == 0 ? EngineThread.IDLE_NANOS : PATIENCE_NANOS;
  }

  /**
   * Requests the deferred sync, because no other batch has triggered one.
   */
  void endPatience(LogTail tail) {
    if (patientRounds > 0) {
      patientRounds = 0;
      // The request is queued after the deferred batches, so it covers them regardless of the
      // writer's progress.
      submit(tail.active(), tail.position(), null, 0, 0, true);
      output.wake();
    }
  }
}
