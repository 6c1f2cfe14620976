package io.escrowmq.storage.commitlog.coldread;

import java.io.IOException;

/**
 * The operating system's cache of the log. A range consists of the log positions from {@code from},
 * inclusive, to {@code to}, exclusive; positions without a segment are ignored. Thread-safe.
 */
public interface PageCache {

  /** Returns whether the whole range can be read without waiting for the disk. Does not block. */
  boolean isResident(long from, long to) throws IOException;

  /** Reads the range into the cache. Blocks the calling thread. */
  void load(long from, long to) throws IOException;

  /** Asks the operating system to remove the range from the cache. */
  void drop(long from, long to) throws IOException;
}
