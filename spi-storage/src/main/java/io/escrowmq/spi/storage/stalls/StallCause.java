package io.escrowmq.spi.storage.stalls;

/**
 * The reason why a write was slow. If several causes apply, the first in this order counts, because
 * an earlier cause also lengthens the later ones. A release may add causes.
 */
public enum StallCause {
  /** The garbage collector paused the JVM. */
  GC,
  /** The engine's thread wrote a checkpoint, or changed its indexes for retention. */
  CHECKPOINT,
  /** The next file of the log was not ready. */
  ALLOCATION,
  /** The file system freed the space of expired files. */
  DELETION,
  /** Messages that were not in the page cache were read from the disk. */
  BACKLOG,
  /** The engine wrote or synced its log. */
  DISK,
  /** The engine waited for a majority of the members. */
  REPLICATION,
  /** The engine waited for its database. */
  DATABASE,
  /** No recorded operation explains the delay. */
  OTHER;

  /** Returns whether the operation runs beside the writes, and delays them only at the disk. */
  boolean isBackground() {
    return this == DELETION || this == BACKLOG;
  }
}
