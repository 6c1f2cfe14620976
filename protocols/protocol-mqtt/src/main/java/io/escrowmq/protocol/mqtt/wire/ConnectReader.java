package io.escrowmq.protocol.mqtt.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.device.topics.clients.ConnectRequest;
import io.escrowmq.device.topics.messages.DeviceMessage;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Decodes a CONNECT packet. Stateless. */
final class ConnectReader {

  private static final int RESERVED = 0x01;
  private static final int CLEAN = 0x02;
  private static final int WILL = 0x04;
  private static final int WILL_QOS = 0x18;
  private static final int WILL_RETAIN = 0x20;
  private static final int PASSWORD = 0x40;
  private static final int USER = 0x80;
  private static final long NO_EXPIRY = 0xFFFF_FFFFL;
  private static final int DEFAULT_RECEIVE_MAXIMUM = 0xFFFF;

  private ConnectReader() {}

  /** Reads the protocol name and level, with which the packet begins. */
  static MqttVersion version(PacketFieldReader in) {
    String name = in.text();
    int level = in.oneByte();
    if (!name.equals("MQTT") && !name.equals("MQIsdp")) {
      throw MqttException.malformed("the protocol name in the CONNECT is not MQTT");
    }
    if (!name.equals("MQTT") || (level != 4 && level != 5)) {
      throw new MqttException(
          ReasonCode.UNSUPPORTED_VERSION,
          "the client uses unsupported protocol level " + level + " of MQTT; use 3.1.1 or 5.0");
    }
    return level == 5 ? MqttVersion.V5 : MqttVersion.V3_1_1;
  }

  /** Reads the fields after the protocol level. */
  static MqttPacket.Connect read(MqttVersion version, PacketFieldReader in) {
    int flags = in.oneByte();
    check(version, flags);
    int keepAlive = in.twoBytes();
    boolean clean = (flags & CLEAN) != 0;
    MqttPacket.ConnectProperties connectProperties = readConnectProperties(version, in, clean);
    String clientId = in.text();
    Optional<ConnectRequest.Will> will =
        (flags & WILL) == 0 ? Optional.empty() : Optional.of(will(version, in, flags));
    String user = (flags & USER) == 0 ? "" : in.text();
    String password = (flags & PASSWORD) == 0 ? "" : new String(in.binary(), UTF_8);
    in.end();
    return new MqttPacket.Connect(
        version, clientId, clean, keepAlive, connectProperties, will, user, password);
  }

  private static void check(MqttVersion version, int flags) {
    boolean strayWill = (flags & WILL) == 0 && (flags & (WILL_QOS | WILL_RETAIN)) != 0;
    boolean strayPassword =
        version == MqttVersion.V3_1_1 && (flags & (USER | PASSWORD)) == PASSWORD;
    if ((flags & RESERVED) != 0 || (flags & WILL_QOS) == WILL_QOS || strayWill || strayPassword) {
      throw MqttException.malformed("the flags of a CONNECT contradict each other");
    }
  }

  private static MqttPacket.ConnectProperties readConnectProperties(
      MqttVersion version, PacketFieldReader in, boolean clean) {
    PacketProperties properties =
        PacketProperties.read(
            version,
            in,
            MqttProperty.SESSION_EXPIRY,
            MqttProperty.RECEIVE_MAXIMUM,
            MqttProperty.MAXIMUM_PACKET_SIZE,
            MqttProperty.TOPIC_ALIAS_MAXIMUM,
            MqttProperty.REQUEST_RESPONSE_INFORMATION,
            MqttProperty.REQUEST_PROBLEM_INFORMATION,
            MqttProperty.AUTHENTICATION_METHOD,
            MqttProperty.AUTHENTICATION_DATA);
    if (properties.has(MqttProperty.AUTHENTICATION_METHOD)) {
      throw new MqttException(
          ReasonCode.BAD_AUTHENTICATION_METHOD,
          "this server does not support enhanced authentication; send a user name and a"
              + " password");
    }
    if (properties.has(MqttProperty.AUTHENTICATION_DATA)) {
      throw MqttException.protocol(
          "a CONNECT has authentication data but no authentication method");
    }
    return new MqttPacket.ConnectProperties(
        properties.number(
            MqttProperty.SESSION_EXPIRY, version == MqttVersion.V5 || clean ? 0 : NO_EXPIRY),
        (int) properties.aboveZero(MqttProperty.RECEIVE_MAXIMUM, DEFAULT_RECEIVE_MAXIMUM),
        properties.aboveZero(MqttProperty.MAXIMUM_PACKET_SIZE, Long.MAX_VALUE),
        properties.number(MqttProperty.REQUEST_PROBLEM_INFORMATION, 1) == 1);
  }

  private static ConnectRequest.Will will(MqttVersion version, PacketFieldReader in, int flags) {
    PacketProperties properties =
        PacketProperties.read(
            version,
            in,
            MqttProperty.WILL_DELAY,
            MqttProperty.PAYLOAD_FORMAT,
            MqttProperty.MESSAGE_EXPIRY,
            MqttProperty.CONTENT_TYPE,
            MqttProperty.RESPONSE_TOPIC,
            MqttProperty.CORRELATION_DATA);
    DeviceMessage message =
        new DeviceMessage(
            in.text(),
            ByteBuffer.wrap(in.binary()),
            (flags & WILL_QOS) >> 3,
            (flags & WILL_RETAIN) != 0,
            properties.publishProperties());
    return new ConnectRequest.Will(message, properties.number(MqttProperty.WILL_DELAY, 0));
  }
}
