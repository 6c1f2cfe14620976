package io.escrowmq.tx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.HoldId;
import java.util.zip.CRC32C;

/**
 * The common prefix of all handles of a unique key: 47 bits that depend only on the key, namely the
 * time at which an official client generated the key, and a checksum. The holds of a key are
 * therefore adjacent in a store and can be found without scanning others. Holds created at the same
 * time are adjacent too. That speeds up the store, which sorts holds by id in files or trees, where
 * access to neighbors costs a fraction of random access. The prefix is not secret, because it can
 * be computed from the key.
 *
 * @param bits the prefix, which is not negative
 */
record KeyPrefix(long bits) {

  /** The number of low bits in {@code TxHandle.a} that follow the prefix. */
  private static final int REST_BITS = 16;

  private static final long REST_MASK = (1L << REST_BITS) - 1;
  private static final int CHECKSUM_BITS = 16;
  private static final int HEX = 16;

  /**
   * The length of a key that an official client generated, with an address of 4 or of 16 bytes. The
   * key ends with 8 hexadecimal digits of milliseconds since the beginning of the month and 4
   * digits of a counter (source: Apache RocketMQ 5.x client, unique message id).
   */
  private static final int IPV4_ID_LENGTH = 32;

  private static final int IPV6_ID_LENGTH = 56;
  private static final int TIME_FROM_END = 12;
  private static final int COUNTER_FROM_END = 4;

  /**
   * Returns the prefix of a unique key. The result is the same for the full key and for the form
   * that {@code HoldAttributes.shortened} returns.
   */
  static KeyPrefix of(String uniqueKey) {
    String key = HoldAttributes.shortened(uniqueKey);
    CRC32C sum = new CRC32C();
    sum.update(key.getBytes(UTF_8));
    long time = timestampOf(key);
    // For a key without a timestamp, the checksum takes the timestamp's place.
    long begin = (time < 0 ? sum.getValue() : time) >>> 1;
    return new KeyPrefix(begin << CHECKSUM_BITS | sum.getValue() & (1L << CHECKSUM_BITS) - 1);
  }

  /** Whether a key has the form of the ids that official clients assign to messages. */
  static boolean isClientGenerated(String key) {
    return timestampOf(key) >= 0;
  }

  /**
   * Returns a value for {@code TxHandle.a}: this prefix, followed by the low 16 bits of {@code
   * rest}.
   */
  long prependTo(long rest) {
    return bits << REST_BITS | rest & REST_MASK;
  }

  /** Returns the greatest id below all ids with this prefix. */
  HoldId predecessor() {
    return bits == 0 ? new HoldId(0, 0) : new HoldId((bits << REST_BITS) - 1, -1);
  }

  /** Whether the id belongs to a handle with this prefix. */
  boolean matches(HoldId id) {
    return id.high() >>> REST_BITS == bits;
  }

  /**
   * Returns the key's 32-bit timestamp, or -1 if the key does not have the form of an official
   * client's id.
   */
  private static long timestampOf(String key) {
    int length = key.length();
    if (length != IPV4_ID_LENGTH && length != IPV6_ID_LENGTH) {
      return -1;
    }
    long time = 0;
    for (int i = length - TIME_FROM_END; i < length - COUNTER_FROM_END; i++) {
      int digit = Character.digit(key.charAt(i), HEX);
      if (digit < 0) {
        return -1;
      }
      time = time << 4 | digit;
    }
    return time;
  }
}
