package io.escrowmq.protocol.mqtt.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.device.topics.messages.Extras;
import io.escrowmq.device.topics.messages.FieldWriter;
import io.escrowmq.device.topics.messages.Outgoing;
import io.escrowmq.device.topics.messages.Publication;
import io.escrowmq.spi.protocol.DevicePaths;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Makes the packets for one client. Stateless.
 *
 * @param mostBytes largest packet that it takes; texts that would make one larger are left out
 * @param wantsReasons whether acknowledgements may have texts
 */
public record PacketWriter(Version version, long mostBytes, boolean wantsReasons) {

  private static final int LONGEST_REASON = 1_000;
  private static final byte[] NOTHING = {};

  /** For a client that has not said what it takes. */
  public static PacketWriter of(Version version) {
    return new PacketWriter(version, Long.MAX_VALUE, true);
  }

  /**
   * What a client is told when it is connected.
   *
   * @param assignedId empty if it has its own
   * @param expirySeconds present if its session stays for less time than it asked for
   * @param window most of its messages that are not acknowledged
   * @param aliases highest topic alias that it may use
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
    FieldWriter properties = new FieldWriter();
    properties.number(Property.RECEIVE_MAXIMUM.id, 1).number(welcome.window(), 2);
    properties.number(Property.MAXIMUM_PACKET_SIZE.id, 1).number(welcome.mostPacketBytes(), 4);
    properties.number(Property.TOPIC_ALIAS_MAXIMUM.id, 1).number(welcome.aliases(), 2);
    welcome
        .expirySeconds()
        .ifPresent(it -> properties.number(Property.SESSION_EXPIRY.id, 1).number(it, 4));
    if (!welcome.assignedId().isEmpty()) {
      properties.number(Property.ASSIGNED_CLIENT_ID.id, 1).text(welcome.assignedId());
    }
    return packet(
        0x20,
        with(new FieldWriter().number(welcome.resumed() ? 1 : 0, 1).number(0, 1), properties));
  }

  /** CONNACK for a client that is not connected; no bytes where 3.1.1 has no code for that. */
  public byte[] refused(Reason reason, String text) {
    int code = version == Version.V5 ? reason.code() : reason.returnCode();
    return code < 0 ? NOTHING : explained(0x20, new byte[] {0, (byte) code}, text, NOTHING);
  }

  /** DISCONNECT; no bytes for 3.1.1, whose servers just close. */
  public byte[] disconnect(Reason reason, String text) {
    return version == Version.V5
        ? explained(0xE0, new byte[] {(byte) reason.code()}, text, NOTHING)
        : NOTHING;
  }

  /** PUBACK or PUBREC. */
  public static byte[] stored(int qos, int packetId) {
    return brief(qos == 1 ? 0x40 : 0x50, packetId);
  }

  /** PUBACK or PUBREC of 5.0 for a message that is not stored. */
  public byte[] notStored(int qos, int packetId, Reason reason, String text) {
    byte[] head = new FieldWriter().number(packetId, 2).number(reason.code(), 1).toArray();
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
   *
   * @param codes for each filter its QoS, or the code of a {@link Reason}
   * @param text why some were refused
   */
  public byte[] subscribed(int packetId, List<Integer> codes, String text) {
    FieldWriter tail = new FieldWriter();
    codes.forEach(code ->
        tail.number(version == Version.V5 ? code : Math.min(code, Reason.FIRST_FAILURE), 1));
    return explained(
        0x90,
        new FieldWriter().number(packetId, 2).toArray(),
        wantsReasons ? text : "",
        tail.toArray());
  }

  /** UNSUBACK. */
  public byte[] unsubscribed(int packetId, List<Boolean> existed) {
    FieldWriter tail = new FieldWriter();
    if (version == Version.V5) {
      existed.forEach(
          it -> tail.number((it ? Reason.SUCCESS : Reason.NO_SUBSCRIPTION_EXISTED).code(), 1));
    }
    return explained(0xB0, new FieldWriter().number(packetId, 2).toArray(), "", tail.toArray());
  }

  /** All of a PUBLISH but its payload, which follows. */
  public byte[] head(Outgoing message) {
    Publication publication = message.publication();
    FieldWriter fields = new FieldWriter().text(publication.path());
    if (message.qos() > 0) {
      fields.number(message.packetId(), 2);
    }
    byte[] head = (version == Version.V5 ? with(fields, properties(message)) : fields).toArray();
    int first =
        0x30 | (message.again() ? 8 : 0) | (message.qos() << 1) | (message.retain() ? 1 : 0);
    return variable(
            new FieldWriter().number(first, 1), head.length + publication.payload().remaining())
        .raw(head)
        .toArray();
  }

  /** Whether the client takes a PUBLISH so large, and MQTT has a name so long. */
  public boolean fits(Outgoing message) {
    String path = message.publication().path();
    boolean named =
        path.length() <= DevicePaths.MOST_BYTES || path.getBytes(UTF_8).length <= 0xFFFF;
    return named
        && (mostBytes == Long.MAX_VALUE
            || (long) head(message).length + message.publication().payload().remaining()
                <= mostBytes);
  }

  private static FieldWriter properties(Outgoing message) {
    Extras extras = message.publication().extras();
    FieldWriter out = new FieldWriter();
    if (extras.text()) {
      out.number(Property.PAYLOAD_FORMAT.id, 1).number(1, 1);
    }
    if (message.expirySeconds() != Extras.FOR_EVER) {
      out.number(Property.MESSAGE_EXPIRY.id, 1).number(message.expirySeconds(), 4);
    }
    Optional.ofNullable(extras.contentType())
        .ifPresent(it -> out.number(Property.CONTENT_TYPE.id, 1).text(it));
    Optional.ofNullable(extras.responseTopic())
        .ifPresent(it -> out.number(Property.RESPONSE_TOPIC.id, 1).text(it));
    Optional.ofNullable(extras.correlation())
        .ifPresent(it -> out.number(Property.CORRELATION_DATA.id, 1).binary(it.toArray()));
    message.filterIds().forEach(id -> variable(out.number(Property.SUBSCRIPTION_ID.id, 1), id));
    extras
        .properties()
        .forEach(it -> out.number(Property.USER_PROPERTY.id, 1).text(it.name()).text(it.value()));
    return out;
  }

  private byte[] explained(int first, byte[] head, String text, byte[] tail) {
    FieldWriter properties = new FieldWriter();
    if (!text.isEmpty()) {
      StringBuilder reason = new StringBuilder();
      text.codePoints()
          .limit(LONGEST_REASON)
          .forEach(it -> reason.appendCodePoint(DevicePaths.isPrintable(it) ? it : ' '));
      properties.number(Property.REASON_STRING.id, 1).text(reason.toString());
    }
    byte[] packet = packet(first, with(new FieldWriter().raw(head), properties).raw(tail));
    return packet.length <= mostBytes || text.isEmpty() ? packet : explained(first, head, "", tail);
  }

  private FieldWriter with(FieldWriter fields, FieldWriter properties) {
    byte[] bytes = properties.toArray();
    return version == Version.V5 ? variable(fields, bytes.length).raw(bytes) : fields;
  }

  private static byte[] packet(int first, FieldWriter fields) {
    byte[] bytes = fields.toArray();
    return variable(new FieldWriter().number(first, 1), bytes.length).raw(bytes).toArray();
  }

  private static FieldWriter variable(FieldWriter out, int value) {
    int rest = value;
    for (; rest > 0x7F; rest >>>= 7) {
      out.number((rest & 0x7F) | 0x80, 1);
    }
    return out.number(rest, 1);
  }
}
