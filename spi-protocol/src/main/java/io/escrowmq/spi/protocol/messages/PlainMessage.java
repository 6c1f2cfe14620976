package io.escrowmq.spi.protocol.messages;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * A protocol-independent message. Consumers of every protocol receive such a message as if it had
 * been sent through their own protocol. Immutable, provided that the body is not modified.
 *
 * @param body the body, from the buffer's position to its limit
 * @param tag the tag for filters; empty for none
 * @param keys the keys by which operators look up the message
 * @param orderingKey messages with the same key are delivered in order; empty for no ordering
 * @param deliverAtMs the earliest delivery time, in milliseconds since the epoch; 0 for immediate
 *     delivery
 * @param properties the user properties
 * @param priority from 0, where a larger number is more urgent; excludes an ordering key
 */
public record PlainMessage(
    String topic,
    ByteBuffer body,
    String tag,
    List<String> keys,
    String orderingKey,
    long deliverAtMs,
    Map<String, String> properties,
    OptionalInt priority) {

  /**
   * Validates the property names.
   *
   * @throws BrokerException if a property has a reserved name
   */
  public PlainMessage {
    keys = List.copyOf(keys);
    properties = Map.copyOf(properties);
    properties.keySet().stream()
        .filter(PropertyNames::isReserved)
        .findFirst()
        .ifPresent(name -> {
          throw new BrokerException(
              ErrorCode.INVALID_PARAMETER,
              "a property cannot be called " + name + ", because the server reserves that name",
              "Choose another name.");
        });
  }

  /** Creates a message without a priority. */
  public PlainMessage(
      String topic,
      ByteBuffer body,
      String tag,
      List<String> keys,
      String orderingKey,
      long deliverAtMs,
      Map<String, String> properties) {
    this(topic, body, tag, keys, orderingKey, deliverAtMs, properties, OptionalInt.empty());
  }

  /** Creates a message with only a topic and a body. */
  public static PlainMessage of(String topic, byte[] body) {
    return new PlainMessage(topic, ByteBuffer.wrap(body), "", List.of(), "", 0, Map.of());
  }

  /** Converts a stored message, copying the body. */
  public static PlainMessage of(Message stored) {
    Map<String, String> own = new LinkedHashMap<>(MessageProperties.parse(stored.propertiesText()));
    own.keySet().removeIf(PropertyNames::isSystem);
    byte[] body = new byte[stored.bodyLength()];
    stored.body().get(body);
    String orderingKey = stored.property(PropertyNames.ORDERING_KEY).orElse("");
    return new PlainMessage(
        stored.topic(),
        ByteBuffer.wrap(body),
        stored.tags().orElse(""),
        stored.keys(),
        orderingKey,
        stored.property(MessageProperties.DELIVER_AT_MS).map(Long::parseLong).orElse(0L),
        own,
        orderingKey.isEmpty()
            ? PropertyNames.priority(stored.propertiesText())
            : OptionalInt.empty());
  }

  public PlainMessage withTag(String changed) {
    return new PlainMessage(
        topic, body, changed, keys, orderingKey, deliverAtMs, properties, priority);
  }

  public PlainMessage withKeys(List<String> changed) {
    return new PlainMessage(
        topic, body, tag, changed, orderingKey, deliverAtMs, properties, priority);
  }

  /** Returns a copy with this ordering key. */
  public PlainMessage withOrderingKey(String changed) {
    return new PlainMessage(topic, body, tag, keys, changed, deliverAtMs, properties, priority);
  }

  /** Returns a copy with this delivery time. */
  public PlainMessage withDeliverAtMs(long changed) {
    return new PlainMessage(topic, body, tag, keys, orderingKey, changed, properties, priority);
  }

  public PlainMessage withProperties(Map<String, String> changed) {
    return new PlainMessage(topic, body, tag, keys, orderingKey, deliverAtMs, changed, priority);
  }

  /** Returns a copy with this priority. */
  public PlainMessage withPriority(OptionalInt changed) {
    return new PlainMessage(topic, body, tag, keys, orderingKey, deliverAtMs, properties, changed);
  }

  /**
   * Builds the request that stores this message.
   *
   * @throws BrokerException if anything except the body contains control characters, or the
   *     priority is negative or combined with an ordering key
   * @param producerGroup the sender's producer group
   * @param clientId the sender's client id, or empty
   * @param nowMs the send time, in milliseconds since the epoch
   */
  public SendRequest request(
      String producerGroup, String clientId, InetSocketAddress from, long nowMs) {
    return request(producerGroup, clientId, from, nowMs, Map.of());
  }

  /**
   * Builds the request that holds this message as a half message until the producer group decides
   * with {@link io.escrowmq.spi.protocol.TransactionServices#end}. The parameters are those of
   * {@link #request}.
   */
  public SendRequest halfRequest(
      String producerGroup, String clientId, InetSocketAddress from, long nowMs) {
    Map<String, String> half =
        Map.of(
            MessageProperties.TRANSACTION, "true", MessageProperties.PRODUCER_GROUP, producerGroup);
    return request(producerGroup, clientId, from, nowMs, half);
  }

  private SendRequest request(
      String producerGroup,
      String clientId,
      InetSocketAddress from,
      long nowMs,
      Map<String, String> more) {
    Map<String, String> all = new LinkedHashMap<>(properties);
    all.putAll(more);
    put(all, MessageProperties.TAGS, tag);
    put(all, MessageProperties.KEYS, String.join(" ", keys));
    put(all, PropertyNames.ORDERING_KEY, orderingKey);
    put(all, MessageProperties.DELIVER_AT_MS, deliverAtMs > 0 ? Long.toString(deliverAtMs) : "");
    priority.ifPresent(value -> all.put(PropertyNames.PRIORITY, checkedPriority(value)));
    all.forEach(PlainMessage::check);
    return new SendRequestBuilder(topic)
        .sender(producerGroup, clientId, from, nowMs)
        .contents(MessageProperties.format(all), body)
        .build();
  }

  private String checkedPriority(int value) {
    if (value < 0) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the priority " + value + " is negative",
          "Use a whole number from 0; a larger number is more urgent.");
    }
    if (!orderingKey.isEmpty()) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "a message cannot have both a priority and an ordering key, because each chooses the queue",
          "Omit one of them.");
    }
    return Integer.toString(value);
  }

  private static void check(String name, String value) {
    if (name.isBlank() || (name + value).chars().anyMatch(Character::isISOControl)) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the property '%s' has a blank name or contains control characters"
              .formatted(name.replaceAll("\\p{Cntrl}", "?")),
          "Give every property a name, and put text with control characters in the body.");
    }
  }

  private static void put(Map<String, String> properties, String name, String value) {
    if (!value.isEmpty()) {
      properties.put(name, value);
    }
  }
}
