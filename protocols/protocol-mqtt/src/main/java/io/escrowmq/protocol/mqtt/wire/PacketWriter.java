package io.escrowmq.protocol.mqtt.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.device.topics.messages.Extras;
import io.escrowmq.device.topics.messages.Outgoing;
import io.escrowmq.device.topics.messages.Publication;
import io.escrowmq.spi.protocol.DevicePaths;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Encodes the packets for one client. Stateless.
 * @param mostBytes the client's maximum packet size; reason strings that would exceed it are omitted
 * @param wantsReasons whether acknowledgements may carry reason strings
 */
public record PacketWriter(Version version, long mostBytes, boolean wantsReasons) {

  private static final int LONGEST_REASON = 1_000;
  private static final byte[] NOTHING = {};

  /**
   * Returns a writer for a client that has not declared its limits.
   */
  public static PacketWriter of(Version version) {
    return new PacketWriter(version, Long.MAX_VALUE, true);
  }

  /**
   * The contents of a successful CONNACK.
   * @param assignedId empty if the client supplied its own id
   * @param expirySeconds present if the session expiry is shorter than requested
   * @param window the maximum number of unacknowledged messages from the client
   * @param aliases the highest topic alias that the client may use
   */
  public record Welcome(
      boolean resumed,
      String assignedId,
      OptionalLong expirySeconds,
      int window,
      int mostPacketBytes,
      int aliases) {}

  /** CONNACK. */
  public byte[] connected(Welcome welcome) {
    ByteWriter properties = new ByteWriter();
    properties.int8(Property.RECEIVE_MAXIMUM.id).int16(welcome.window());
    properties.int8(Property.MAXIMUM_PACKET_SIZE.id).int32(welcome.mostPacketBytes());
    properties.int8(Property.TOPIC_ALIAS_MAXIMUM.id).int16(welcome.aliases());
    welcome.expirySeconds().ifPresent(it -> properties.int8(Property.SESSION_EXPIRY.id).int32(it));
    if (!welcome.assignedId().isEmpty()) {
      properties.int8(Property.ASSIGNED_CLIENT_ID.id).text16(welcome.assignedId());
    }
    return packet(0x20, with(new ByteWriter().int8(welcome.resumed() ? 1 : 0).int8(0), properties));
  }

  /**
   * Encodes a CONNACK that rejects the client; empty if MQTT 3.1.1 has no return code for the reason.
   */
  public byte[] refused(Reason reason, String text) {
    int code = version == Version.V5 ? reason.code() : reason.returnCode();
    return code < 0 ? NOTHING : explained(0x20, new byte[] {0, (byte) code}, text, NOTHING);
  }

  /**
   * Encodes a DISCONNECT; empty for MQTT 3.1.1, where the server just closes the connection.
   */
  public byte[] disconnect(Reason reason, String text) {
    return version == Version.V5
        ? explained(0xE0, new byte[] {(byte) reason.code()}, text, NOTHING)
        : NOTHING;
  }

  /** PUBACK or PUBREC. */
  public static byte[] stored(int qos, int packetId) {
    return brief(qos == 1 ? 0x40 : 0x50, packetId);
  }

  /**
   * Encodes an MQTT 5.0 PUBACK or PUBREC for a message that was not stored.
   */
  public byte[] notStored(int qos, int packetId, Reason reason, String text) {
    byte[] head = new ByteWriter().int16(packetId).int8(reason.code()).toArray();
    return explained(qos == 1 ? 0x40 : 0x50, head, wantsReasons ? text : "", NOTHING);
  }

  /** PUBREL. */
  public static byte[] release(int packetId) {
    return brief(0x62, packetId);
  }

  /** PUBCOMP. */
  public static byte[] released(int packetId) {
    return brief(0x70, packetId);
  }

  /** PINGRESP. */
  public static byte[] pong() {
    return new byte[] {(byte) 0xD0, 0};
  }

  private static byte[] brief(int first, int packetId) {
    return new byte[] {(byte) first, 2, (byte) (packetId >> 8), (byte) packetId};
  }

  /**
   * SUBACK.
   * @param codes for each filter the granted QoS, or the code of a {@link Reason}
   * @param text the reason why filters were rejected
   */
  public byte[] subscribed(int packetId, List<Integer> codes, String text) {
    ByteWriter tail = new ByteWriter();
    codes.forEach(
        code -> tail.int8(version == Version.V5 ? code : Math.min(code, Reason.FIRST_FAILURE)));
    return explained(
        0x90, new ByteWriter().int16(packetId).toArray(), wantsReasons ? text : "", tail.toArray());
  }

  /** UNSUBACK. */
  public byte[] unsubscribed(int packetId, List<Boolean> existed) {
    ByteWriter tail = new ByteWriter();
    if (version == Version.V5) {
      existed.forEach(
          it -> tail.int8((it ? Reason.SUCCESS : Reason.NO_SUBSCRIPTION_EXISTED).code()));
    }
    return explained(0xB0, new ByteWriter().int16(packetId).toArray(), "", tail.toArray());
  }

  /**
   * Encodes a PUBLISH up to its payload, which the caller appends.
   */
  public byte[] head(Outgoing message) {
    Publication publication = message.publication();
    ByteWriter fields = new ByteWriter().text16(publication.path());
    if (message.qos() > 0) {
      fields.int16(message.packetId());
    }
    byte[] head = (version == Version.V5 ? with(fields, properties(message)) : fields).toArray();
    int first =
        0x30 | (message.again() ? 8 : 0) | (message.qos() << 1) | (message.retain() ? 1 : 0);
    return new ByteWriter()
        .int8(first)
        .varint(head.length + publication.payload().remaining())
        .raw(head)
        .toArray();
  }

  /**
   * Returns whether the PUBLISH is within the client's maximum packet size and MQTT's limit for topic names.
   */
  public boolean fits(Outgoing message) {
    String path = message.publication().path();
    boolean named =
        path.length() <= DevicePaths.MOST_BYTES || path.getBytes(UTF_8).length <= 0xFFFF;
    return named
        && (mostBytes == Long.MAX_VALUE
            || (long) head(message).length + message.publication().payload().remaining()
                <= mostBytes);
  }

  private static ByteWriter properties(Outgoing message) {
    Extras extras = message.publication().extras();
    ByteWriter out = new ByteWriter();
    if (extras.text()) {
      out.int8(Property.PAYLOAD_FORMAT.id).int8(1);
    }
    if (message.expirySeconds() != Extras.FOR_EVER) {
      out.int8(Property.MESSAGE_EXPIRY.id).int32(message.expirySeconds());
    }
    Optional.ofNullable(extras.contentType())
        .ifPresent(it -> out.int8(Property.CONTENT_TYPE.id).text16(it));
    Optional.ofNullable(extras.responseTopic())
        .ifPresent(it -> out.int8(Property.RESPONSE_TOPIC.id).text16(it));
    Optional.ofNullable(extras.correlation())
        .ifPresent(it -> out.int8(Property.CORRELATION_DATA.id).bytes16(it.toArray()));
    message.filterIds().forEach(id -> out.int8(Property.SUBSCRIPTION_ID.id).varint(id));
    extras
        .properties()
        .forEach(it -> out.int8(Property.USER_PROPERTY.id).text16(it.name()).text16(it.value()));
    return out;
  }

  private byte[] explained(int first, byte[] head, String text, byte[] tail) {
    ByteWriter properties = new ByteWriter();
    if (!text.isEmpty()) {
      StringBuilder reason = new StringBuilder();
      text.codePoints()
          .limit(LONGEST_REASON)
          .forEach(it -> reason.appendCodePoint(DevicePaths.isPrintable(it) ? it : ' '));
      properties.int8(Property.REASON_STRING.id).text16(reason.toString());
    }
    byte[] packet = packet(first, with(new ByteWriter().raw(head), properties).raw(tail));
    return packet.length <= mostBytes || text.isEmpty() ? packet : explained(first, head, "", tail);
  }

  private ByteWriter with(ByteWriter fields, ByteWriter properties) {
    byte[] bytes = properties.toArray();
    return version == Version.V5 ? fields.varint(bytes.length).raw(bytes) : fields;
  }

  private static byte[] packet(int first, ByteWriter fields) {
    byte[] bytes = fields.toArray();
    return new ByteWriter().int8(first).varint(bytes.length).raw(bytes).toArray();
  }
}
