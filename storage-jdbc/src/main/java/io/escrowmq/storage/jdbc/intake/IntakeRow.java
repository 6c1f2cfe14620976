package io.escrowmq.storage.jdbc.intake;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.database.store.rows.JsonProperties;
import io.escrowmq.spi.storage.MessageProperties;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A row of an intake without its body, with the id and the properties that version 1 would have
 * given to its message.
 */
record IntakeRow(long id, long enqueuedAtMs, String topic, Map<String, String> properties) {
  static final String COLUMNS =
      "id, enqueued_at_ms, topic, properties, message_keys, tags, ordering_key, deliver_at_ms";

  private static final String ORDERING_KEY = "__SHARDINGKEY";
  private static final String DERIVED_ID = "EMQ_DERIVED_ID";
  private static final int ID_BITS = 20;
  private static final int MAX_TOPIC_CHARS = 127;

  /**
   * Reads the {@link #COLUMNS}.
   *
   * @throws IllegalArgumentException if no outbox row can represent the row
   */
  static IntakeRow read(ResultSet row, long source) throws SQLException {
    long id = row.getLong("id");
    long enqueuedAtMs = row.getLong("enqueued_at_ms");
    String topic = row.getString("topic");
    if (topic.length() > MAX_TOPIC_CHARS) {
      throw new IllegalArgumentException("the name of the topic is too long");
    }
    Map<String, String> properties =
        new LinkedHashMap<>(
            JsonProperties.read(Objects.requireNonNullElse(row.getString("properties"), "{}")));
    put(properties, MessageProperties.KEYS, row.getString("message_keys"));
    put(properties, MessageProperties.TAGS, row.getString("tags"));
    put(properties, ORDERING_KEY, row.getString("ordering_key"));
    long deliverAtMs = row.getLong("deliver_at_ms");
    if (deliverAtMs > 0) {
      properties.put(MessageProperties.DELIVER_AT_MS, Long.toString(deliverAtMs));
    }
    HexFormat hex = HexFormat.of().withUpperCase();
    String ownId =
        hex.toHexDigits(source)
            + hex.toHexDigits((enqueuedAtMs << ID_BITS) | (id & ((1L << ID_BITS) - 1)));
    properties.put(
        MessageProperties.UNIQUE_KEY,
        Objects.requireNonNullElse(properties.remove(DERIVED_ID), ownId));
    return new IntakeRow(id, enqueuedAtMs, topic, properties);
  }

  private static void put(Map<String, String> properties, String name, @Nullable String value) {
    if (value != null && !value.isEmpty()) {
      properties.put(name, JsonProperties.plain(value));
    }
  }

  String messageId() {
    return Objects.requireNonNull(properties.get(MessageProperties.UNIQUE_KEY));
  }

  long nonce() {
    return hash(messageId() + " " + id);
  }

  long keyHash() {
    String key = properties.getOrDefault(ORDERING_KEY, "");
    return key.isEmpty() ? nonce() : hash(topic + " " + key);
  }

  byte[] encodedProperties() {
    return MessageProperties.format(properties).getBytes(UTF_8);
  }

  private static long hash(String text) {
    return UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).getLeastSignificantBits();
  }
}
