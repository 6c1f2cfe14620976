package io.escrowmq.protocol.mqtt.wire;

import io.escrowmq.device.topics.messages.Extras;
import io.escrowmq.spi.storage.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The properties of one packet. MQTT 3.1.1 packets have none.
 */
final class PacketProperties {

  /**
   * The maximum size of the properties, which is more than a message can store.
   */
  private static final int MOST_BYTES = 128 * 1024;

  private final Map<Property, Object> single = new EnumMap<>(Property.class);
  private final List<Extras.Property> ofUser = new ArrayList<>(0);

  private PacketProperties() {}

  /**
   * Reads the properties.
   * @param allowed the properties that this packet may have, in addition to user properties
   */
  static PacketProperties read(Version version, Fields packet, Property... allowed) {
    PacketProperties properties = new PacketProperties();
    int length = version == Version.V5 ? packet.variable() : 0;
    Fields in = packet.next(length);
    if (length > MOST_BYTES) {
      throw new Violation(
          Reason.PACKET_TOO_LARGE,
          "a packet has " + length + " bytes of properties, the limit is " + MOST_BYTES);
    }
    while (in.hasMore()) {
      int id = in.variable();
      if (id == Property.USER_PROPERTY.id) {
        properties.ofUser.add(new Extras.Property(in.text(), in.text()));
        continue;
      }
      Property property =
          Arrays.stream(allowed)
              .filter(it -> it.id == id)
              .findFirst()
              .orElseThrow(() -> Violation.malformed("this packet cannot have the property " + id));
      if (properties.single.put(property, value(property, in)) != null) {
        throw Violation.protocol("a packet has the property " + property + " twice");
      }
    }
    return properties;
  }

  private static Object value(Property property, Fields in) {
    return switch (property.kind) {
      case FLAG -> {
        long flag = in.oneByte();
        if (flag > 1) {
          throw Violation.protocol("the property " + property + " is neither 0 nor 1");
        }
        yield flag;
      }
      case TWO_BYTES -> (long) in.twoBytes();
      case FOUR_BYTES -> in.fourBytes();
      case VARIABLE -> (long) in.variable();
      case TEXT -> in.text();
      case BINARY -> Bytes.wrap(in.binary());
      case PAIR -> throw new IllegalArgumentException("user properties may repeat");
    };
  }

  boolean has(Property property) {
    return single.containsKey(property);
  }

  long number(Property property, long absent) {
    return (Long) single.getOrDefault(property, absent);
  }

  long aboveZero(Property property, long absent) {
    if (number(property, 1) == 0) {
      throw Violation.protocol("the property " + property + " is 0");
    }
    return number(property, absent);
  }

  /**
   * Returns the properties of a message or a will.
   */
  Extras extras() {
    String response = (String) single.get(Property.RESPONSE_TOPIC);
    if (response != null && (response.isEmpty() || PacketReader.hasWildcard(response))) {
      throw Violation.protocol("a response topic is empty, or has a wildcard");
    }
    return new Extras(
        number(Property.MESSAGE_EXPIRY, Extras.FOR_EVER),
        number(Property.PAYLOAD_FORMAT, 0) == 1,
        (String) single.get(Property.CONTENT_TYPE),
        response,
        (Bytes) single.get(Property.CORRELATION_DATA),
        ofUser);
  }
}
