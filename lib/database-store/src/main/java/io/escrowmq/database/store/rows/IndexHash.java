package io.escrowmq.database.store.rows;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.MessageProperties;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * The hash by which a message is indexed: the first 8 bytes of SHA-256 over topic, field and value,
 * separated by zero bytes. A collision costs one extra message read, and never causes a wrong
 * result.
 */
public final class IndexHash {

  private IndexHash() {}

  public static long of(String topic, Field field, String value) {
    String text = topic + '\0' + (field == Field.KEY ? "key" : "unique") + '\0' + value;
    return ByteBuffer.wrap(HashFunctions.newSha256().digest(text.getBytes(StandardCharsets.UTF_8)))
        .getLong();
  }

  /** Returns the hashes of all keys and the unique id of a message with these properties. */
  public static Set<Long> all(String topic, Map<String, String> properties) {
    Set<Long> hashes = new LinkedHashSet<>();
    for (String key : properties.getOrDefault(MessageProperties.KEYS, "").split(" ", -1)) {
      if (!key.isEmpty()) {
        hashes.add(of(topic, Field.KEY, key));
      }
    }
    String unique = properties.get(MessageProperties.UNIQUE_KEY);
    if (unique != null) {
      hashes.add(of(topic, Field.UNIQUE_ID, unique));
    }
    return hashes;
  }
}
