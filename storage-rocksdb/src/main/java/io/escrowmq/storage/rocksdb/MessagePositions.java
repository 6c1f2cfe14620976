package io.escrowmq.storage.rocksdb;

/**
 * Encodes a message's position as a run number and the message's index in that run. A run is a
 * range of up to 2^31 consecutive offsets of one queue; the run's row stores the queue and the
 * first offset.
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
