package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.tx.Randomness;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;

/** Makes identities that nothing else has. Thread-safe. */
public final class Ids {

  /** Copies that handles can name have small numbers: no handle finds a retry. */
  private static final int RETRY_MARK = 1 << 30;

  /** The same for messages that were sent with a key. */
  private static final int KEY_MARK = 1 << 29;

  private static final long GOLDEN_GAMMA = 0x9E3779B97F4A7C15L;

  private static final HexFormat UPPER_HEX = HexFormat.of().withUpperCase();

  private final long base;
  private final String baseDigits;
  private final AtomicLong counter;

  /** Apart from the counter: used for every other message, that would reach every other queue. */
  private final AtomicLong turns = new AtomicLong();

  public Ids(Randomness random) {
    ByteBuffer seed = ByteBuffer.wrap(random.bytes(2 * Long.BYTES));
    this.base = seed.getLong();
    this.baseDigits = UPPER_HEX.toHexDigits(base);
    this.counter = new AtomicLong(seed.getLong());
  }

  /** A hold id that never repeats: 64 random bits of this run and a counter. */
  public HoldId fresh() {
    return new HoldId(scatter(counter.getAndIncrement()), base);
  }

  /** A unique key for a message whose client gave none: 32 upper-case hexadecimal digits. */
  public String uniqueKey() {
    return baseDigits.concat(UPPER_HEX.toHexDigits(counter.getAndIncrement()));
  }

  /**
   * The hold id of a delayed message, from what its recall handle says.
   *
   * @param copy 0 for the first message of that key and time, then 1, ...
   */
  public static HoldId ofDelayed(String topic, String uniqueKey, long deliverAtMs, int copy) {
    return hashed(topic, uniqueKey, deliverAtMs, copy);
  }

  /**
   * The hold id of a message's next attempt, so that it is found from the message.
   *
   * @param retryTopic of the group that failed at it
   * @param position address of the message that the group had
   * @param copy 0 for the first time that the group gave it back, then 1, ...
   */
  public static HoldId ofRetry(String retryTopic, long position, int copy) {
    return hashed(retryTopic, "", position, RETRY_MARK | copy);
  }

  /**
   * The hold id of a message that was sent with a key.
   *
   * @param later whether it has a delivery time
   */
  public static HoldId ofKey(SendKey key, boolean later) {
    return hashed(key.owner(), key.text(), key.number(), KEY_MARK | (later ? 1 : 0));
  }

  /** The unique key of such a message, unless its sender gave it one. */
  public static String uniqueKeyOf(HoldId id) {
    return id.toString().toUpperCase(Locale.ROOT);
  }

  private static HoldId hashed(String first, String second, long number, int copy) {
    MessageDigest digest = sha256();
    digest.update(first.getBytes(StandardCharsets.UTF_8));
    digest.update((byte) 0);
    digest.update(second.getBytes(StandardCharsets.UTF_8));
    digest.update((byte) 0);
    digest.update(
        ByteBuffer.allocate(Long.BYTES + Integer.BYTES).putLong(number).putInt(copy).flip());
    ByteBuffer hash = ByteBuffer.wrap(digest.digest());
    // The sign bit keeps these ids apart from those of transactions, which have none.
    return new HoldId(hash.getLong() | Long.MIN_VALUE, hash.getLong());
  }

  /** Where a counter of this run begins, so that it does not repeat what another run counted. */
  public int firstNumber() {
    return (int) (base >>> Integer.SIZE);
  }

  /** Whose turn it is, out of so many: queues, members. */
  public int turn(int outOf) {
    return (int) Math.floorMod(turns.getAndIncrement(), (long) outOf);
  }

  private static long scatter(long value) {
    long mixed = value * GOLDEN_GAMMA;
    // As above: never equal to the id of a transaction.
    return (mixed ^ (mixed >>> 32)) | Long.MIN_VALUE;
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime lacks SHA-256", e);
    }
  }
}
