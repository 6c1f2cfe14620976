package io.escrowmq.light.internal;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** Generates unique message ids from 64 random bits and a counter. Thread-safe. */
public final class MessageIdGenerator {

  private static final HexFormat HEX = HexFormat.of().withUpperCase();
  private static final int BLOCK_SIZE = RecordBatchFormat.MAX_ENTRIES;
  private static final List<String> LAST_DIGITS =
      IntStream.range(0, BLOCK_SIZE).mapToObj(it -> HEX.toHexDigits((byte) it)).toList();

  private final long high;
  private final String prefix;
  private final AtomicLong counter;

  public MessageIdGenerator() {
    this(new SecureRandom());
  }

  private MessageIdGenerator(SecureRandom random) {
    this(random.nextLong(), random.nextLong());
  }

  /**
   * Creates a generator whose ids have {@code high} as their upper 64 bits, and count up from
   * {@code low + 1} in their lower 64 bits.
   */
  public MessageIdGenerator(long high, long low) {
    this.high = high;
    this.prefix = HEX.toHexDigits(high);
    this.counter = new AtomicLong(low);
  }

  /** Returns a new id of 32 hex digits. */
  public String next() {
    return prefix.concat(HEX.toHexDigits(counter.incrementAndGet()));
  }

  /**
   * Reserves a block of 256 ids that differ only in their last byte, and writes the first id to
   * {@code firstId} as 16 bytes.
   *
   * @return the 30 hex digits that the ids share
   */
  String nextBlock(ByteBuffer firstId) {
    long last = counter.updateAndGet(used -> (used + BLOCK_SIZE) | (BLOCK_SIZE - 1));
    long first = last - (BLOCK_SIZE - 1);
    firstId.putLong(high).putLong(first);
    return prefix.concat(HEX.toHexDigits(first >>> Byte.SIZE, 2 * (Long.BYTES - 1)));
  }

  /**
   * Returns one id of a block: the shared digits from {@link #nextBlock}, followed by the given
   * last byte.
   */
  static String idOf(String stem, int lastByte) {
    return stem.concat(LAST_DIGITS.get(lastByte));
  }
}
