package io.escrowmq.openmessaging.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.MessageValidator;
import io.escrowmq.light.internal.PropertyCodec;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A message to be sent, in the server's model of topic, body and properties. Not thread-safe. */
public final class DriverMessageDraft {

  /** The property with the delay between storing and delivering a message, in milliseconds. */
  public static final String DELAY = "TIMER_DELAY_MS";

  private final String topic;
  private final byte[] body;
  private final Map<String, String> properties = new LinkedHashMap<>();
  private int partition = -1;

  /**
   * Creates a message without properties.
   *
   * @throws DriverException if the body is empty or too large
   */
  public DriverMessageDraft(String topic, byte @Nullable [] body) {
    if (body == null || body.length == 0) {
      throw new DriverException(
          DriverErrorCode.NO_BODY,
          "the message to " + topic + " has no body: the body must have at least one byte");
    }
    if (body.length > MessageValidator.MAX_BODY_BYTES) {
      throw new DriverException(
          DriverErrorCode.BODY_TOO_LARGE,
          ("the message to %s has %s bytes, but the maximum is %s: split it, or send a"
                  + " reference to the data")
              .formatted(topic, body.length, MessageValidator.MAX_BODY_BYTES));
    }
    this.topic = topic;
    this.body = body.clone();
  }

  /** Returns the destination topic. */
  public String topic() {
    return topic;
  }

  /**
   * Sets a property, which may have a reserved name. A null or empty value sets nothing.
   *
   * @throws DriverException if the name or value contains a separator character of the protocol
   */
  public void put(String name, @Nullable String value) {
    if (PropertyCodec.hasSeparator(name + value)) {
      throw new DriverException(
          DriverErrorCode.BAD_MESSAGE,
          "the property \""
              + name
              + "\" contains U+0001 or U+0002, which the protocol uses as separators: encode"
              + " the text");
    }
    if (value != null && !value.isEmpty()) {
      properties.put(name, value);
    }
  }

  /** Returns the value of a property, or null if it is not set. */
  public @Nullable String property(String name) {
    return properties.get(name);
  }

  /**
   * Addresses the message to a partition, numbered from 0. The default, a negative number, selects
   * the partition by the ordering key, or any partition if there is no such key.
   */
  public void setPartition(int number) {
    partition = number;
  }

  /** Whether the message may go to any partition. */
  boolean isForAnyPartition() {
    return partition < 0 && property(PropertyCodec.ORDERING_KEY) == null;
  }

  /**
   * Whether the message can be sent in an atomic batch, which requires that it has no chosen
   * partition, no ordering key and no delay.
   */
  public boolean fitsInBatch() {
    return isForAnyPartition() && property(DELAY) == null;
  }

  /**
   * Returns the message's partition, given the partition count. Must not be called if {@link
   * #isForAnyPartition}.
   */
  int selectPartition(int partitions) {
    if (partition >= partitions) {
      throw new DriverException(
          DriverErrorCode.BAD_MESSAGE,
          "the message is addressed to partition %s, but the queue has only %s, numbered from 0"
              .formatted(partition, partitions));
    }
    if (partition >= 0) {
      return partition;
    }
    // The broker and the other clients choose the same partition for the key.
    String key = Objects.requireNonNull(property(PropertyCodec.ORDERING_KEY));
    return Math.abs(key.hashCode() % partitions);
  }

  /** Returns the message id, generating one if it is not set. */
  String id(Wire wire) {
    return properties.computeIfAbsent(PropertyCodec.ID, name -> wire.newId());
  }

  Outgoing outgoing() {
    Outgoing message = Outgoing.to(topic, body);
    for (Map.Entry<String, String> property : properties.entrySet()) {
      message = Wire.with(message, property.getKey(), property.getValue());
    }
    return isForAnyPartition() ? message : Wire.withQueueSelector(message, this::selectPartition);
  }

  /** Returns the properties in the wire format. */
  String propertiesText() {
    return PropertyCodec.text(properties);
  }

  byte[] body() {
    return body;
  }

  /**
   * Encodes the message as an entry of a batch, without flag and checksum; see {@code
   * docs/internals/formats/remoting.md}.
   */
  byte[] encodeForBatch() {
    byte[] text = propertiesText().getBytes(UTF_8);
    if (text.length > Short.MAX_VALUE) {
      throw new DriverException(
          DriverErrorCode.BAD_MESSAGE,
          "the properties of a message exceed " + Short.MAX_VALUE + " bytes");
    }
    int size = 5 * Integer.BYTES + body.length + Short.BYTES + text.length;
    ByteBuffer out = ByteBuffer.allocate(size).putInt(size).position(4 * Integer.BYTES);
    return out.putInt(body.length).put(body).putShort((short) text.length).put(text).array();
  }
}
