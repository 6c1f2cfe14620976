package io.escrowmq.spring.internal.messages;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.PropertyCodec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * All attributes that an application sets on a message.
 *
 * @param id preset if the caller needs the id before the message is sent; if null, the id is
 *     assigned during the send
 */
public record MessageDraft(
    String topic,
    ByteBuffer body,
    @Nullable String tag,
    List<String> keys,
    @Nullable String orderingKey,
    @Nullable DeliveryTime deliverAt,
    @Nullable Integer priority,
    Map<String, String> headers,
    @Nullable String id) {

  public MessageDraft {
    if (topic.isBlank()) {
      throw new IllegalArgumentException("a message needs a topic");
    }
  }

  public MessageDraft withHeaders(Map<String, String> others) {
    return new MessageDraft(
        topic, body, tag, keys, orderingKey, deliverAt, priority, Map.copyOf(others), id);
  }

  public MessageDraft withId(String newId) {
    return new MessageDraft(
        topic, body, tag, keys, orderingKey, deliverAt, priority, headers, newId);
  }

  /** Returns the preset id, or else a new one. */
  public String idOrNew() {
    return id == null ? newId() : id;
  }

  /** Returns an id of 32 hexadecimal digits, in the format that clients use. */
  public static String newId() {
    return UUID.randomUUID().toString().replace("-", "").toUpperCase(Locale.ROOT);
  }

  /** Returns the body, which must not be modified. {@link SentPayload} has copied the array. */
  public byte[] bytes() {
    if (body.hasArray() && body.arrayOffset() == 0 && body.array().length == body.remaining()) {
      return body.array();
    }
    byte[] bytes = new byte[body.remaining()];
    body.duplicate().get(bytes);
    return bytes;
  }

  /**
   * Converts the draft to the client's message type.
   *
   * @throws IllegalArgumentException if the protocol cannot carry the message
   */
  public Outgoing outgoing() {
    return outgoing(bytes());
  }

  /** Returns the attributes in the wire format, and throws like {@link #outgoing()}. */
  public String properties() {
    return Wire.properties(outgoing(new byte[0]));
  }

  private Outgoing outgoing(byte[] content) {
    Outgoing message = with(Outgoing.to(topic, content), PropertyCodec.TAG, tag);
    message = with(message, PropertyCodec.KEYS, joinedKeys());
    message = with(message, PropertyCodec.ORDERING_KEY, orderingKey);
    message = with(message, PropertyCodec.ID, id);
    message = priority == null ? message : message.priority(priority);
    return withHeaders(deliverAt == null ? message : deliverAt.applyTo(message), headers);
  }

  private static Outgoing with(Outgoing message, String name, @Nullable String value) {
    return value == null ? message : Wire.with(message, name, value);
  }

  /**
   * Adds headers to a message. This bypasses {@code Outgoing.property}, which rejects some names
   * and characters that headers allow.
   */
  public static Outgoing withHeaders(Outgoing bare, Map<String, String> headers) {
    Outgoing message = bare;
    for (Map.Entry<String, String> header : headers.entrySet()) {
      String name = header.getKey();
      if (PropertyCodec.isProtocolName(name) || name.isBlank()) {
        throw new IllegalArgumentException(
            "the header '" + name + "' has a blank name or a reserved name; rename the header");
      }
      message = Wire.with(message, name, header.getValue());
    }
    return message;
  }

  /**
   * Describes the messages as the beginning of a sentence, such as "a message to orders is". Only
   * the first message is named, because a transaction may have thousands.
   */
  public static String describeAll(List<MessageDraft> messages) {
    return messages.size() == 1
        ? messages.get(0) + " is"
        : messages.size()
            + " messages of one transaction, the first one "
            + messages.get(0)
            + ", are";
  }

  @Override
  public String toString() {
    return "a message to " + topic + (keys.isEmpty() ? "" : " with the keys " + keys);
  }

  /** Returns the keys as one string; null if there are none. */
  public @Nullable String joinedKeys() {
    return keys.isEmpty() ? null : String.join(" ", keys);
  }
}
