package io.escrowmq.storage.rocksdb;

/**
 * Encodes a message's address as its run and its index in the run. A run is an offset range of one
 * queue whose length fits into 31 bits; the run's row stores the queue and the first offset.
 */
final class MessagePositions {

  /** The maximum number of messages in a run. */
  static final long RUN_LENGTH = 1L << 31;

  private static final int BITS = 31;

  private MessagePositions() {}

  static long of(int run, long index) {
    return Integer.toUnsignedLong(run) << BITS | index;
  }

  static int run(long position) {
    return (int) (position >>> BITS);
  }

  static long index(long position) {
    return position & (RUN_LENGTH - 1);
  }
}
