package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.StorageException;
import java.util.Optional;

/**
 * The destination of finished frames: the local log writer, or the replication of a leader. Reports
 * how far the log is written and durable. Only the sequencer calls {@link #submit}, {@link #wake}
 * and {@link #writeInline}; all other methods are thread-safe and cheap.
 */
public interface LogOutput extends AutoCloseable {

  /**
   * Submits the next log chunk. The sequencer calls {@link #wake} after the last chunk of a round,
   * so that the chunks are written as one group.
   */
  void submit(LogWriter.WriteRequest writeRequest);

  /** Starts processing the submitted chunks. */
  void wake();

  /** Returns whether submitted chunks are waiting that {@link #writeInline} could process now. */
  default boolean canWriteInline() {
    return false;
  }

  /**
   * Like {@link #wake}, but may process the chunks on the caller's thread, and then blocks until
   * they are written and synced.
   */
  default void writeInline() {
    wake();
  }

  /**
   * Returns whether the output will wake the engine thread when its current group is done, so that
   * a submitter of new batches need not wake that thread.
   */
  boolean isBusy();

  /** Returns the position up to which the log is written, and so survives a kill of the server. */
  long written();

  /**
   * Returns the position up to which the log has the highest durability that this output provides.
   */
  long durable();

  /**
   * Returns the synced position to record in a new frame's header. Recovery reports damage before
   * this position as corruption instead of a torn tail, so the log must be synced up to it on every
   * member that stores the frame.
   */
  long provenDurable();

  /** Returns the reason why writes are currently rejected, if they are. */
  Optional<StorageException> refusal();

  /**
   * Like {@link #refusal()}, for a write that is valid only in the given leader epoch; 0 means any
   * epoch.
   */
  default Optional<StorageException> refusal(long epoch) {
    return refusal();
  }

  /** Returns the failure that prevents the submitted chunks from ever being written, if any. */
  Optional<StorageException> failure();

  /**
   * Returns an error if another member may have become the leader, in which case the local views
   * may be stale.
   */
  Optional<StorageException> staleness();

  /**
   * Stops the output. A local writer first writes and syncs the submitted chunks; a replicating
   * output proposes no more chunks.
   */
  @Override
  void close();
}
