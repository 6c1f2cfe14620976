package io.escrowmq.streams.internal;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.streams.runtime.ProcessingContext;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A message with its metadata, as steps pass it on and store it ({@code
 * docs/internals/formats/streams.md}).
 *
 * @param properties the tag, the keys and the user properties, in the wire format
 */
@SuppressWarnings("ArrayRecordComponent")
public record MessageParts(String orderingKey, String properties, byte[] body) {
  private static final int VERSION = 1;

  /**
   * Returns the input message that is being processed, with the given body. Drops the properties
   * that servers reserve, except for the tag and the keys.
   */
  public static MessageParts ofInput(byte[] body, ProcessingContext context) {
    Map<String, String> all = new TreeMap<>(PropertyCodec.all(context.message().properties()));
    all.keySet()
        .removeIf(it ->
            PropertyCodec.isReserved(it)
                && !it.equals(PropertyCodec.TAG)
                && !it.equals(PropertyCodec.KEYS));
    // A producer may have put the name-value separator into a property value. Replace the
    // separator, so that the properties of results stay well-formed.
    all.replaceAll((name, value) -> value.replace('\u0001', '\uFFFD'));
    return new MessageParts(context.orderingKey(), PropertyCodec.text(all), body);
  }

  /** Encodes a tag, keys and user properties in the wire format. */
  public static String properties(String tag, List<String> keys, Map<String, String> own) {
    Map<String, String> all = new TreeMap<>(own);
    if (!tag.isEmpty()) {
      all.put(PropertyCodec.TAG, tag);
    }
    if (!keys.isEmpty()) {
      all.put(PropertyCodec.KEYS, String.join(" ", keys));
    }
    return PropertyCodec.text(all);
  }

  public String tag() {
    return PropertyCodec.find(properties, PropertyCodec.TAG).orElse("");
  }

  public List<String> keys() {
    String keys = PropertyCodec.find(properties, PropertyCodec.KEYS).orElse("");
    return Arrays.stream(keys.split(" ", -1)).filter(it -> !it.isEmpty()).toList();
  }

  public Map<String, String> userProperties() {
    Map<String, String> all = PropertyCodec.all(properties);
    all.keySet().removeIf(PropertyCodec::isReserved);
    return all;
  }

  /** Returns a copy with further properties. */
  public MessageParts with(Map<String, String> added) {
    Map<String, String> all = new TreeMap<>(PropertyCodec.all(properties));
    all.putAll(added);
    return new MessageParts(orderingKey, PropertyCodec.text(all), body);
  }

  /** Sends the message. If {@code orderingKey} is empty, the key of the current event is used. */
  public void send(String topic, ProcessingContext context) {
    context.send(
        topic,
        orderingKey.isEmpty() ? null : PropertyCodec.checked("the ordering key", orderingKey),
        properties,
        body);
  }

  public byte[] bytes() {
    return new ByteWriter(body.length + 128)
        .number(VERSION)
        .text(orderingKey)
        .text(properties)
        .raw(body)
        .toArray();
  }

  public static MessageParts of(byte[] bytes) {
    ByteReader in = new ByteReader(bytes).version(VERSION);
    return new MessageParts(in.text(), in.text(), in.rest());
  }
}
