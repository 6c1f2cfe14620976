package io.escrowmq.protocol.mqtt.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.OutboundPublish;
import io.escrowmq.device.topics.messages.PublishProperties;
import io.escrowmq.spi.protocol.DevicePaths;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Encodes the packets for one client. Stateless.
 *
 * @param maxBytes the client's maximum packet size; reason strings that would exceed it are omitted
 * @param wantsReasons whether acknowledgements may carry reason strings
 */
public record PacketWriter(MqttVersion version, long maxBytes, boolean wantsReasons) {

  private static final int MAX_REASON_CHARS = 1_000;
  private static final byte[] NOTHING = {};

  /** Returns a writer for a client that has not declared its limits. */
  public static PacketWriter of(MqttVersion version) {
    return new PacketWriter(version, Long.MAX_VALUE, true);
  }

  /**
   * The contents of a successful CONNACK.
   *
   * @param assignedId empty if the client supplied its own id
   * @param expirySeconds present if the session expiry is shorter than requested
   * @param receiveMaximum the maximum number of unacknowledged messages from the client
   * @param aliases the highest topic alias that the client may use
   */
  public record ConnAck(
      boolean resumed,
      String assignedId,
      OptionalLong expirySeconds,
      int receiveMaximum,
      int maxPacketBytes,
      int aliases) {}

  /** Encodes a CONNACK that accepts the client. */
  public byte[] connAck(ConnAck connAck) {
    ByteWriter properties = new ByteWriter();
    properties.int8(MqttProperty.RECEIVE_MAXIMUM.id).int16(connAck.receiveMaximum());
    properties.int8(MqttProperty.MAXIMUM_PACKET_SIZE.id).int32(connAck.maxPacketBytes());
    properties.int8(MqttProperty.TOPIC_ALIAS_MAXIMUM.id).int16(connAck.aliases());
    connAck
        .expirySeconds()
        .ifPresent(it -> properties.int8(MqttProperty.SESSION_EXPIRY.id).int32(it));
    if (!connAck.assignedId().isEmpty()) {
      properties.int8(MqttProperty.ASSIGNED_CLIENT_ID.id).text16(connAck.assignedId());
    }
    return packet(0x20, with(new ByteWriter().int8(connAck.resumed() ? 1 : 0).int8(0), properties));
  }

  /**
   * Encodes a CONNACK that rejects the client; empty if MQTT 3.1.1 has no return code for the
   * reason.
   */
  public byte[] connAckRefused(ReasonCode reasonCode, String text) {
    int code = version == MqttVersion.V5 ? reasonCode.code() : reasonCode.returnCode();
    return code < 0 ? NOTHING : withReasonString(0x20, new byte[] {0, (byte) code}, text, NOTHING);
  }

  /** Encodes a DISCONNECT; empty for MQTT 3.1.1, where the server just closes the connection. */
  public byte[] disconnect(ReasonCode reasonCode, String text) {
    return version == MqttVersion.V5
        ? withReasonString(0xE0, new byte[] {(byte) reasonCode.code()}, text, NOTHING)
        : NOTHING;
  }

  /** Encodes the acknowledgement of a stored message: PUBACK for QoS 1, PUBREC for QoS 2. */
  public static byte[] publishAck(int qos, int packetId) {
    return packetWithIdOnly(qos == 1 ? 0x40 : 0x50, packetId);
  }

  /** Encodes an MQTT 5.0 PUBACK or PUBREC for a message that was not stored. */
  public byte[] publishNack(int qos, int packetId, ReasonCode reasonCode, String text) {
    byte[] head = new ByteWriter().int16(packetId).int8(reasonCode.code()).toArray();
    return withReasonString(qos == 1 ? 0x40 : 0x50, head, wantsReasons ? text : "", NOTHING);
  }

  /**
   * Encodes a PUBREL, which releases the packet id of a QoS 2 message that the client has received.
   */
  public static byte[] pubRel(int packetId) {
    return packetWithIdOnly(0x62, packetId);
  }

  /** Encodes a PUBCOMP, the response to the client's PUBREL. */
  public static byte[] pubComp(int packetId) {
    return packetWithIdOnly(0x70, packetId);
  }

  /** Encodes a PINGRESP, the response to a keep-alive ping. */
  public static byte[] pingResp() {
    return new byte[] {(byte) 0xD0, 0};
  }

  private static byte[] packetWithIdOnly(int first, int packetId) {
    return new byte[] {(byte) first, 2, (byte) (packetId >> 8), (byte) packetId};
  }

  /**
   * Encodes a SUBACK, the response to a SUBSCRIBE.
   *
   * @param codes for each filter the granted QoS, or the code of a {@link ReasonCode}
   * @param text the reason why filters were rejected
   */
  public byte[] subAck(int packetId, List<Integer> codes, String text) {
    ByteWriter tail = new ByteWriter();
    codes.forEach(code ->
        tail.int8(version == MqttVersion.V5 ? code : Math.min(code, ReasonCode.FIRST_FAILURE)));
    return withReasonString(
        0x90, new ByteWriter().int16(packetId).toArray(), wantsReasons ? text : "", tail.toArray());
  }

  /** Encodes an UNSUBACK, which in MQTT 5.0 reports for each filter whether it existed. */
  public byte[] unsubAck(int packetId, List<Boolean> existed) {
    ByteWriter tail = new ByteWriter();
    if (version == MqttVersion.V5) {
      existed.forEach(
          it -> tail.int8((it ? ReasonCode.SUCCESS : ReasonCode.NO_SUBSCRIPTION_EXISTED).code()));
    }
    return withReasonString(0xB0, new ByteWriter().int16(packetId).toArray(), "", tail.toArray());
  }

  /** Encodes a PUBLISH up to its payload, which the caller appends. */
  public byte[] head(OutboundPublish message) {
    DeviceMessage deviceMessage = message.deviceMessage();
    ByteWriter fields = new ByteWriter().text16(deviceMessage.path());
    if (message.qos() > 0) {
      fields.int16(message.packetId());
    }
    byte[] head =
        (version == MqttVersion.V5 ? with(fields, properties(message)) : fields).toArray();
    int first =
        0x30 | (message.duplicate() ? 8 : 0) | (message.qos() << 1) | (message.retain() ? 1 : 0);
    return new ByteWriter()
        .int8(first)
        .varint(head.length + deviceMessage.payload().remaining())
        .raw(head)
        .toArray();
  }

  /**
   * Returns whether the PUBLISH is within the client's maximum packet size and MQTT's limit for
   * topic names.
   */
  public boolean fits(OutboundPublish message) {
    String path = message.deviceMessage().path();
    boolean named = path.length() <= DevicePaths.MAX_BYTES || path.getBytes(UTF_8).length <= 0xFFFF;
    return named
        && (maxBytes == Long.MAX_VALUE
            || (long) head(message).length + message.deviceMessage().payload().remaining()
                <= maxBytes);
  }

  private static ByteWriter properties(OutboundPublish message) {
    PublishProperties publishProperties = message.deviceMessage().publishProperties();
    ByteWriter out = new ByteWriter();
    if (publishProperties.text()) {
      out.int8(MqttProperty.PAYLOAD_FORMAT.id).int8(1);
    }
    if (message.expirySeconds() != PublishProperties.NO_EXPIRY) {
      out.int8(MqttProperty.MESSAGE_EXPIRY.id).int32(message.expirySeconds());
    }
    Optional.ofNullable(publishProperties.contentType())
        .ifPresent(it -> out.int8(MqttProperty.CONTENT_TYPE.id).text16(it));
    Optional.ofNullable(publishProperties.responseTopic())
        .ifPresent(it -> out.int8(MqttProperty.RESPONSE_TOPIC.id).text16(it));
    Optional.ofNullable(publishProperties.correlation())
        .ifPresent(it -> out.int8(MqttProperty.CORRELATION_DATA.id).bytes16(it.toArray()));
    message.filterIds().forEach(id -> out.int8(MqttProperty.SUBSCRIPTION_ID.id).varint(id));
    publishProperties
        .properties()
        .forEach(
            it -> out.int8(MqttProperty.USER_PROPERTY.id).text16(it.name()).text16(it.value()));
    return out;
  }

  private byte[] withReasonString(int first, byte[] head, String text, byte[] tail) {
    ByteWriter properties = new ByteWriter();
    if (!text.isEmpty()) {
      StringBuilder reason = new StringBuilder();
      text.codePoints()
          .limit(MAX_REASON_CHARS)
          .forEach(it -> reason.appendCodePoint(DevicePaths.isPrintable(it) ? it : ' '));
      properties.int8(MqttProperty.REASON_STRING.id).text16(reason.toString());
    }
    byte[] packet = packet(first, with(new ByteWriter().raw(head), properties).raw(tail));
    return packet.length <= maxBytes || text.isEmpty()
        ? packet
        : withReasonString(first, head, "", tail);
  }

  private ByteWriter with(ByteWriter fields, ByteWriter properties) {
    byte[] bytes = properties.toArray();
    return version == MqttVersion.V5 ? fields.varint(bytes.length).raw(bytes) : fields;
  }

  private static byte[] packet(int first, ByteWriter fields) {
    byte[] bytes = fields.toArray();
    return new ByteWriter().int8(first).varint(bytes.length).raw(bytes).toArray();
  }
}
