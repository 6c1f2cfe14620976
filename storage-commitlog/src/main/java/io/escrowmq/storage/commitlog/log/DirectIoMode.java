package io.escrowmq.storage.commitlog.log;

/** The writes that bypass the page cache, as selected by the option {@code direct-io}. */
public enum DirectIoMode {
  /** The option is false. */
  OFF,
  /** The option is not set: a replica's large writes that no consumer reads, where supported. */
  LARGE_REPLICA_WRITES,
  /** The option is true. */
  ALL_WRITES
}
