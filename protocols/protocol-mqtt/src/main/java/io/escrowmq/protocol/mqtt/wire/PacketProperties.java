package io.escrowmq.protocol.mqtt.wire;

import io.escrowmq.device.topics.messages.PublishProperties;
import io.escrowmq.spi.storage.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The properties of one packet. MQTT 3.1.1 packets have none. */
final class PacketProperties {

  /** The maximum size of a packet's properties. The limit for a stored message is lower. */
  private static final int MAX_BYTES = 128 * 1024;

  private final Map<MqttProperty, Object> single = new EnumMap<>(MqttProperty.class);
  private final List<PublishProperties.Property> userProperties = new ArrayList<>(0);

  private PacketProperties() {}

  /**
   * Reads the properties.
   *
   * @param allowed the properties that this packet may have, in addition to user properties
   */
  static PacketProperties read(
      MqttVersion version, PacketFieldReader packet, MqttProperty... allowed) {
    PacketProperties properties = new PacketProperties();
    int length = version == MqttVersion.V5 ? packet.varInt() : 0;
    PacketFieldReader in = packet.next(length);
    if (length > MAX_BYTES) {
      throw new MqttException(
          ReasonCode.PACKET_TOO_LARGE,
          "a packet has " + length + " bytes of properties, the limit is " + MAX_BYTES);
    }
    while (in.hasMore()) {
      int id = in.varInt();
      if (id == MqttProperty.USER_PROPERTY.id) {
        properties.userProperties.add(new PublishProperties.Property(in.text(), in.text()));
        continue;
      }
      MqttProperty property =
          Arrays.stream(allowed)
              .filter(it -> it.id == id)
              .findFirst()
              .orElseThrow(
                  () -> MqttException.malformed("this packet cannot have the property " + id));
      if (properties.single.put(property, value(property, in)) != null) {
        throw MqttException.protocol("a packet has the property " + property + " twice");
      }
    }
    return properties;
  }

  private static Object value(MqttProperty property, PacketFieldReader in) {
    return switch (property.kind) {
      case FLAG -> {
        long flag = in.oneByte();
        if (flag > 1) {
          throw MqttException.protocol("the property " + property + " is neither 0 nor 1");
        }
        yield flag;
      }
      case TWO_BYTES -> (long) in.twoBytes();
      case FOUR_BYTES -> in.fourBytes();
      case VARIABLE -> (long) in.varInt();
      case TEXT -> in.text();
      case BINARY -> Bytes.wrap(in.binary());
      case PAIR -> throw new IllegalArgumentException("user properties are not single-valued");
    };
  }

  boolean has(MqttProperty property) {
    return single.containsKey(property);
  }

  long number(MqttProperty property, long absent) {
    return (Long) single.getOrDefault(property, absent);
  }

  long aboveZero(MqttProperty property, long absent) {
    if (number(property, 1) == 0) {
      throw MqttException.protocol("the property " + property + " must not be 0");
    }
    return number(property, absent);
  }

  /** Returns the properties of a message or a will. */
  PublishProperties publishProperties() {
    String response = (String) single.get(MqttProperty.RESPONSE_TOPIC);
    if (response != null && (response.isEmpty() || PacketReader.hasWildcard(response))) {
      throw MqttException.protocol("a response topic must not be empty or contain a wildcard");
    }
    return new PublishProperties(
        number(MqttProperty.MESSAGE_EXPIRY, PublishProperties.NO_EXPIRY),
        number(MqttProperty.PAYLOAD_FORMAT, 0) == 1,
        (String) single.get(MqttProperty.CONTENT_TYPE),
        response,
        (Bytes) single.get(MqttProperty.CORRELATION_DATA),
        userProperties);
  }
}
