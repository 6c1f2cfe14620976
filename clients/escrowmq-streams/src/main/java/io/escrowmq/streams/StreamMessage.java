package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.light.internal.PropertyCodec;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A value with the metadata of its message. Topologies read and send this type through {@link
 * Format#message}.
 *
 * @param orderingKey the ordering key, or empty if there is none. If it is empty in a message that
 *     a topology sends, the key of the event being processed is used
 * @param tag the tag, or empty if there is none. For an MQTT or CoAP message, the tag is the path
 *     without its first level
 * @param keys the keys by which operators can find the message; they contain no spaces
 * @param properties the user properties. Names that servers reserve are rejected
 * @param value the body, or null if the body is empty, as in a tombstone
 */
public record StreamMessage<V>(
    String orderingKey,
    String tag,
    List<String> keys,
    Map<String, String> properties,
    @Nullable V value) {

  public StreamMessage {
    requireNoSeparator("the ordering key", orderingKey);
    requireNoSeparator("the tag", tag);
    keys = List.copyOf(keys);
    for (String key : keys) {
      if (requireNoSeparator("a key", key).isEmpty() || key.contains(" ")) {
        throw new IllegalArgumentException("a key of a message is empty or contains a space");
      }
    }
    properties = Collections.unmodifiableMap(new TreeMap<>(properties));
    properties.forEach((name, text) -> {
      if (requireNoSeparator("the name of a property", name).isEmpty()
          || PropertyCodec.isReserved(name)) {
        throw new IllegalArgumentException(
            "the property name '" + name + "' is empty or reserved by servers");
      }
      requireNoSeparator("the property " + name, text);
    });
  }

  private static String requireNoSeparator(String description, String text) {
    if (PropertyCodec.hasSeparator(requireNonNull(text, description))) {
      throw new IllegalArgumentException(
          description + " contains U+0001 or U+0002; put such text in the body");
    }
    return text;
  }

  /** Returns a message without metadata. */
  public static <V> StreamMessage<V> of(@Nullable V value) {
    return new StreamMessage<>("", "", List.of(), Map.of(), value);
  }

  public StreamMessage<V> withOrderingKey(String key) {
    return new StreamMessage<>(key, tag, keys, properties, value);
  }

  public StreamMessage<V> withTag(String other) {
    return new StreamMessage<>(orderingKey, other, keys, properties, value);
  }

  public StreamMessage<V> withKeys(String... others) {
    return new StreamMessage<>(orderingKey, tag, List.of(others), properties, value);
  }

  /** Returns this message with one property added or replaced. */
  public StreamMessage<V> withProperty(String name, String text) {
    Map<String, String> all = new LinkedHashMap<>(properties);
    all.put(name, text);
    return new StreamMessage<>(orderingKey, tag, keys, all, value);
  }

  /** Returns a message with this metadata and another value. */
  public <R> StreamMessage<R> withValue(@Nullable R other) {
    return new StreamMessage<>(orderingKey, tag, keys, properties, other);
  }
}
