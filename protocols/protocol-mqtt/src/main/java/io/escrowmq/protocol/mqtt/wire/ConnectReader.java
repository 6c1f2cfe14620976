package io.escrowmq.protocol.mqtt.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.device.topics.Hello;
import io.escrowmq.device.topics.messages.Publication;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Decodes a CONNECT packet. Stateless.
 */
final class ConnectReader {

  private static final int RESERVED = 0x01;
  private static final int CLEAN = 0x02;
  private static final int WILL = 0x04;
  private static final int WILL_QOS = 0x18;
  private static final int WILL_RETAIN = 0x20;
  private static final int PASSWORD = 0x40;
  private static final int USER = 0x80;
  private static final long FOR_EVER = 0xFFFF_FFFFL;
  private static final int LARGEST_WINDOW = 0xFFFF;

  private ConnectReader() {}

  /**
   * Reads the protocol name and level, with which the packet begins.
   */
  static Version version(Fields in) {
    String name = in.text();
    int level = in.oneByte();
    if (!name.equals("MQTT") && !name.equals("MQIsdp")) {
      throw Violation.malformed("the client does not speak MQTT");
    }
    if (!name.equals("MQTT") || (level != 4 && level != 5)) {
      throw new Violation(
          Reason.UNSUPPORTED_VERSION,
          "the client speaks level " + level + " of MQTT; use 3.1.1 or 5.0");
    }
    return level == 5 ? Version.V5 : Version.V3_1_1;
  }

  /**
   * Reads the fields after the protocol level.
   */
  static Packet.Connect read(Version version, Fields in) {
    int flags = in.oneByte();
    check(version, flags);
    int keepAlive = in.twoBytes();
    boolean clean = (flags & CLEAN) != 0;
    Packet.Terms terms = terms(version, in, clean);
    String clientId = in.text();
    Optional<Hello.Will> will =
        (flags & WILL) == 0 ? Optional.empty() : Optional.of(will(version, in, flags));
    String user = (flags & USER) == 0 ? "" : in.text();
    String password = (flags & PASSWORD) == 0 ? "" : new String(in.binary(), UTF_8);
    in.end();
    return new Packet.Connect(version, clientId, clean, keepAlive, terms, will, user, password);
  }

  private static void check(Version version, int flags) {
    boolean strayWill = (flags & WILL) == 0 && (flags & (WILL_QOS | WILL_RETAIN)) != 0;
    boolean strayPassword = version == Version.V3_1_1 && (flags & (USER | PASSWORD)) == PASSWORD;
    if ((flags & RESERVED) != 0 || (flags & WILL_QOS) == WILL_QOS || strayWill || strayPassword) {
      throw Violation.malformed("the flags of a CONNECT contradict each other");
    }
  }

  private static Packet.Terms terms(Version version, Fields in, boolean clean) {
    PacketProperties properties =
        PacketProperties.read(
            version,
            in,
            Property.SESSION_EXPIRY,
            Property.RECEIVE_MAXIMUM,
            Property.MAXIMUM_PACKET_SIZE,
            Property.TOPIC_ALIAS_MAXIMUM,
            Property.REQUEST_RESPONSE_INFORMATION,
            Property.REQUEST_PROBLEM_INFORMATION,
            Property.AUTHENTICATION_METHOD,
            Property.AUTHENTICATION_DATA);
    if (properties.has(Property.AUTHENTICATION_METHOD)) {
      throw new Violation(
          Reason.BAD_AUTHENTICATION_METHOD,
          "this server does not support enhanced authentication; send a user name and a" + " password");
    }
    if (properties.has(Property.AUTHENTICATION_DATA)) {
      throw Violation.protocol("a CONNECT has authentication data but no authentication method");
    }
    return new Packet.Terms(
        properties.number(Property.SESSION_EXPIRY, version == Version.V5 || clean ? 0 : FOR_EVER),
        (int) properties.aboveZero(Property.RECEIVE_MAXIMUM, LARGEST_WINDOW),
        properties.aboveZero(Property.MAXIMUM_PACKET_SIZE, Long.MAX_VALUE),
        properties.number(Property.REQUEST_PROBLEM_INFORMATION, 1) == 1);
  }

  private static Hello.Will will(Version version, Fields in, int flags) {
    PacketProperties properties =
        PacketProperties.read(
            version,
            in,
            Property.WILL_DELAY,
            Property.PAYLOAD_FORMAT,
            Property.MESSAGE_EXPIRY,
            Property.CONTENT_TYPE,
            Property.RESPONSE_TOPIC,
            Property.CORRELATION_DATA);
    Publication message =
        new Publication(
            in.text(),
            ByteBuffer.wrap(in.binary()),
            (flags & WILL_QOS) >> 3,
            (flags & WILL_RETAIN) != 0,
            properties.extras());
    return new Hello.Will(message, properties.number(Property.WILL_DELAY, 0));
  }
}
