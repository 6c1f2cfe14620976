package io.escrowmq.openmessaging.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.Properties;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A message as the server is to get it. Not thread-safe. */
public final class Draft {

  /** Milliseconds from its storing until it is delivered. */
  public static final String DELAY = "TIMER_DELAY_MS";

  private final String topic;
  private final byte[] body;
  private final Map<String, String> properties = new LinkedHashMap<>();

  /**
   * One without properties.
   *
   * @throws DriverException if no server takes such a body
   */
  public Draft(String topic, byte @Nullable [] body) {
    if (body == null || body.length == 0) {
      throw new DriverException(
          Problem.NO_BODY, "the message to " + topic + " has no body: give it at least one byte");
    }
    if (body.length > Sender.LONGEST_BODY) {
      throw new DriverException(
          Problem.BODY_TOO_LARGE,
          "the message to %s has %s bytes, and at most %s are possible: send several, or the place where the data is"
              .formatted(topic, body.length, Sender.LONGEST_BODY));
    }
    this.topic = topic;
    this.body = body;
  }

  /** Where it goes. */
  public String topic() {
    return topic;
  }

  /**
   * Sets a property of any name; nothing and an empty text set none.
   *
   * @throws DriverException if the protocol cannot carry it
   */
  public void put(String name, @Nullable String value) {
    if (Properties.hasSeparator(name + value)) {
      throw new DriverException(
          Problem.BAD_MESSAGE,
          "the property \""
              + name
              + "\" has a character U+0001 or U+0002, which end properties: encode it");
    }
    if (value != null && !value.isEmpty()) {
      properties.put(name, value);
    }
  }

  /** Null if there is none. */
  public @Nullable String property(String name) {
    return properties.get(name);
  }

  /** Its id, which is a new one unless it has one. */
  String id(Wire wire) {
    return properties.computeIfAbsent(Properties.ID, name -> wire.newId());
  }

  Outgoing outgoing(Placement placement) {
    Outgoing message = Outgoing.to(topic, body);
    for (Map.Entry<String, String> property : properties.entrySet()) {
      message = Wire.with(message, property.getKey(), property.getValue());
    }
    return placement.isFree() ? message : Wire.in(message, placement::among);
  }

  /** As the protocol writes them. */
  String propertiesText() {
    return Properties.text(properties);
  }

  byte[] body() {
    return body;
  }

  /** As one message of a batch, see {@code docs/formats/remoting.md}; without flag and checksum. */
  byte[] inBatch() {
    byte[] text = propertiesText().getBytes(UTF_8);
    if (text.length > Short.MAX_VALUE) {
      throw new DriverException(
          Problem.BAD_MESSAGE,
          "the properties of a message have more than " + Short.MAX_VALUE + " bytes");
    }
    int size = 5 * Integer.BYTES + body.length + Short.BYTES + text.length;
    ByteBuffer out = ByteBuffer.allocate(size).putInt(size).position(4 * Integer.BYTES);
    return out.putInt(body.length).put(body).putShort((short) text.length).put(text).array();
  }
}
