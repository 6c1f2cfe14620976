package io.escrowmq.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Arrays;
import java.util.Optional;

/**
 * Computes the 64-bit hashes under which a message is indexed. Hashes can collide, so a search
 * compares each message found with the query. Stateless.
 */
final class KeyHashes {

  private static final long[] NONE = new long[0];
  private static final long OFFSET_BASIS = 0xCBF29CE484222325L;
  private static final long PRIME = 0x100000001B3L;
  private static final int KEY = 1;
  private static final int UNIQUE_ID = 2;

  private KeyHashes() {}

  /** Returns the hashes of the keys and the unique id of a message in the topic. */
  static long[] of(String topic, Message message) {
    String properties = message.propertiesText();
    if (properties.isEmpty()) {
      return NONE;
    }
    Optional<String> words = MessageProperties.find(properties, MessageProperties.KEYS);
    Optional<String> id = MessageProperties.find(properties, MessageProperties.UNIQUE_KEY);
    if (words.isEmpty() && id.isEmpty()) {
      return NONE;
    }
    String[] keys = words.map(text -> text.split(" ", -1)).orElseGet(() -> new String[0]);
    long[] hashes = new long[keys.length + 1];
    int count = 0;
    for (String key : keys) {
      if (!key.isEmpty()) {
        hashes[count++] = of(topic, Field.KEY, key);
      }
    }
    if (id.isPresent()) {
      hashes[count++] = of(topic, Field.UNIQUE_ID, id.get());
    }
    return Arrays.copyOf(hashes, count);
  }

  /**
   * Returns the hash of one value (FNV-1a, then mixed). The hash is persisted and must never
   * change.
   */
  static long of(String topic, Field field, String value) {
    long hash = mix(OFFSET_BASIS, topic.getBytes(UTF_8));
    hash = (hash ^ (field == Field.KEY ? KEY : UNIQUE_ID)) * PRIME;
    hash = mix(hash, value.getBytes(UTF_8));
    hash ^= hash >>> 32;
    hash *= PRIME;
    return hash ^ hash >>> 29;
  }

  private static long mix(long seed, byte[] bytes) {
    long hash = seed;
    for (byte b : bytes) {
      hash = (hash ^ (b & 0xFF)) * PRIME;
    }
    return hash;
  }
}
