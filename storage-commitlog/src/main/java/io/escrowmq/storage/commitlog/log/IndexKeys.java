package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The 64-bit hashes under which a message is indexed. Hashes can collide, so a search compares each
 * message found with the query. Each hash has a {@linkplain #partition(Field, String) partition},
 * which does not depend on the topic. Immutable.
 */
public final class IndexKeys {

  public static final IndexKeys NONE = new IndexKeys(new long[0], new byte[0]);

  /** The partition of a hash from the hold row of an earlier release. */
  public static final byte UNKNOWN_PARTITION = 0;

  public static final int PARTITIONS = 256;

  private static final long SEED = 0x2545F4914F6CDD1DL;
  private static final long MULTIPLIER = 0x9FB21C651E98DF25L;

  private final long[] hashes;
  private final byte[] partitions;

  private IndexKeys(long[] hashes, byte[] partitions) {
    this.hashes = hashes;
    this.partitions = partitions;
  }

  /** Returns the hashes of the message's keys and unique id. */
  public static IndexKeys of(String topic, Message message) {
    String properties = message.propertiesText();
    Optional<String> id = MessageProperties.find(properties, MessageProperties.UNIQUE_KEY);
    return of(topic, properties, id.orElse(""), ofId(topic, id));
  }

  static OptionalLong ofId(String topic, Optional<String> id) {
    return id.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(hash(topic, Field.UNIQUE_ID, id.get()));
  }

  /** Returns the hashes of the keys in the properties, plus the given hash of the id. */
  static IndexKeys of(String topic, String properties, String id, OptionalLong ofId) {
    Optional<String> words = MessageProperties.find(properties, MessageProperties.KEYS);
    if (words.isEmpty()) {
      return ofId.isEmpty()
          ? NONE
          : new IndexKeys(
              new long[] {ofId.getAsLong()}, new byte[] {partition(Field.UNIQUE_ID, id)});
    }
    long prefix = mix(SEED, topic, 0, topic.length());
    String text = words.get();
    long[] hashes = new long[words(text) + (ofId.isPresent() ? 1 : 0)];
    byte[] partitions = new byte[hashes.length];
    int count = 0;
    int from = 0;
    while (from < text.length()) {
      int end = wordEnd(text, from);
      if (end > from) {
        partitions[count] = partition(text, from, end);
        hashes[count++] = hash(prefix, Field.KEY, text, from, end);
      }
      from = end + 1;
    }
    if (ofId.isPresent()) {
      partitions[count] = partition(Field.UNIQUE_ID, id);
      hashes[count++] = ofId.getAsLong();
    }
    return wrap(hashes, partitions, count);
  }

  /** Wraps the first {@code count} hashes and their partitions. Takes ownership of the arrays. */
  public static IndexKeys wrap(long[] hashes, byte[] partitions, int count) {
    if (count == 0) {
      return NONE;
    }
    return count == hashes.length
        ? new IndexKeys(hashes, partitions)
        : new IndexKeys(Arrays.copyOf(hashes, count), Arrays.copyOf(partitions, count));
  }

  /**
   * Returns the partition of a value in all topics, which is never {@link #UNKNOWN_PARTITION}. The
   * ids of a series share a partition. The result is persisted and must never change.
   */
  public static byte partition(Field field, String value) {
    return partition(
        value, 0, field == Field.KEY ? value.length() : MessageSeriesDetector.prefixLength(value));
  }

  public byte partition(int index) {
    return partitions[index];
  }

  private static byte partition(String text, int from, int end) {
    int hash = 0;
    for (int i = from; i < end; i++) {
      hash = 31 * hash + text.charAt(i);
    }
    return (byte) (1 + ((hash * MULTIPLIER) >>> Integer.SIZE) % (PARTITIONS - 1));
  }

  /** Returns the hash of one value. The hash is persisted and must never change. */
  public static long hash(String topic, Field field, String value) {
    return hash(mix(SEED, topic, 0, topic.length()), field, value, 0, value.length());
  }

  public int size() {
    return hashes.length;
  }

  public long hash(int index) {
    return hashes[index];
  }

  public boolean has(long hash) {
    for (long one : hashes) {
      if (one == hash) {
        return true;
      }
    }
    return false;
  }

  private static int words(String text) {
    int count = text.isEmpty() ? 0 : 1;
    for (int at = text.indexOf(' '); at >= 0; at = text.indexOf(' ', at + 1)) {
      count++;
    }
    return count;
  }

  private static int wordEnd(String text, int from) {
    int blank = text.indexOf(' ', from);
    return blank < 0 ? text.length() : blank;
  }

  private static long hash(long prefix, Field field, String text, int from, int end) {
    long hash = mix(prefix, field == Field.KEY ? "k" : "u", 0, 1);
    hash = mix(hash, text, from, end);
    hash ^= hash >>> 32;
    hash *= MULTIPLIER;
    return hash ^ hash >>> 29;
  }

  private static long mix(long seed, String text, int from, int end) {
    long hash = seed + (end - from);
    for (int i = from; i < end; i++) {
      hash = (hash ^ text.charAt(i)) * MULTIPLIER;
      hash ^= hash >>> 47;
    }
    return hash;
  }
}
