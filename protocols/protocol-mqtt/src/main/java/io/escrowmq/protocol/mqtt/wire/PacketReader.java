package io.escrowmq.protocol.mqtt.wire;

import io.escrowmq.device.topics.Wish;
import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.device.topics.messages.Publication;
import io.escrowmq.spi.protocol.DevicePaths;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Decodes the packets that a client sends after CONNECT. Stateless.
 */
record PacketReader(Version version) {

  private static final int MOST_FILTERS = 1_000;
  private static final int DUP = 0x08;
  private static final int NO_LOCAL = 0x04;
  private static final int AS_PUBLISHED = 0x08;

  /**
   * The reason codes that a client may send in PUBACK and PUBREC, in PUBREL and PUBCOMP, and in DISCONNECT, respectively.
   */
  private static final Set<Integer> OF_A_MESSAGE =
      Set.of(0x00, 0x10, 0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99);

  private static final Set<Integer> OF_AN_ID = Set.of(0x00, 0x92);
  private static final Set<Integer> OF_AN_END =
      Set.of(0x00, 0x04, 0x80, 0x81, 0x82, 0x83, 0x90, 0x93, 0x94, 0x95, 0x96, 0x97, 0x98, 0x99);

  /**
   * Decodes one packet.
   * @param first the first byte, with type and flags
   */
  Packet read(int first, Fields in) {
    Packet packet =
        first >> 4 == 3
            ? publish(first, in)
            : switch (first) {
              case 0x40 -> new Packet.Acknowledged(answered(in, OF_A_MESSAGE));
              case 0x50 ->
                  new Packet.Received(
                      in.packetId(), reason(in, OF_A_MESSAGE) < Reason.FIRST_FAILURE);
              case 0x62 -> new Packet.Release(answered(in, OF_AN_ID));
              case 0x70 -> new Packet.Completed(answered(in, OF_AN_ID));
              case 0x82 -> subscribe(in);
              case 0xA2 -> unsubscribe(in);
              case 0xC0 -> new Packet.Ping();
              case 0xE0 -> disconnect(in);
              case 0x10, 0x20, 0x90, 0xB0, 0xD0, 0xF0 ->
                  throw Violation.protocol(
                      "the client may not send a packet of type " + (first >> 4) + " now");
              default -> throw Violation.malformed("no packet begins with the byte " + first);
            };
    in.end();
    return packet;
  }

  static boolean hasWildcard(String path) {
    return path.contains(DevicePaths.ONE) || path.contains(DevicePaths.ALL);
  }

  private Packet publish(int first, Fields in) {
    int qos = (first >> 1) & 3;
    if (qos == 3 || (qos == 0 && (first & DUP) != 0)) {
      throw Violation.malformed("the flags of a PUBLISH contradict each other");
    }
    String path = in.text();
    int packetId = qos == 0 ? 0 : in.packetId();
    PacketProperties properties =
        PacketProperties.read(
            version,
            in,
            Property.PAYLOAD_FORMAT,
            Property.MESSAGE_EXPIRY,
            Property.CONTENT_TYPE,
            Property.RESPONSE_TOPIC,
            Property.CORRELATION_DATA,
            Property.TOPIC_ALIAS);
    int alias = (int) properties.number(Property.TOPIC_ALIAS, 0);
    checkName(path, alias, properties.has(Property.TOPIC_ALIAS));
    return new Packet.Publish(
        new Publication(
            path, ByteBuffer.wrap(in.rest()), qos, (first & 1) != 0, properties.extras()),
        packetId,
        alias);
  }

  private static void checkName(String path, int alias, boolean hasAlias) {
    if (hasAlias && alias == 0) {
      throw new Violation(Reason.ALIAS_INVALID, "a topic alias is 0");
    }
    if (path.isEmpty() && !hasAlias) {
      throw Violation.protocol("a PUBLISH has neither a topic nor an alias");
    }
    if (hasWildcard(path)) {
      throw new Violation(Reason.TOPIC_INVALID, "the topic of a PUBLISH has a wildcard");
    }
  }

  private int answered(Fields in, Set<Integer> reasons) {
    int packetId = in.packetId();
    int _ = reason(in, reasons);
    return packetId;
  }

  private int reason(Fields in, Set<Integer> reasons) {
    int reason = code(in, reasons);
    if (in.hasMore()) {
      PacketProperties _ = PacketProperties.read(version, in, Property.REASON_STRING);
    }
    return reason;
  }

  private int code(Fields in, Set<Integer> reasons) {
    int code = version == Version.V5 && in.hasMore() ? in.oneByte() : 0;
    if (!reasons.contains(code)) {
      throw Violation.protocol("this packet cannot have the reason code " + code);
    }
    return code;
  }

  private Packet subscribe(Fields in) {
    int packetId = in.packetId();
    int id =
        (int)
            PacketProperties.read(version, in, Property.SUBSCRIPTION_ID)
                .aboveZero(Property.SUBSCRIPTION_ID, 0);
    return new Packet.Subscribe(packetId, filters(in, () -> wish(in.text(), in.oneByte(), id)));
  }

  private Wish wish(String text, int options, int id) {
    if ((options & (version == Version.V5 ? 0xC0 : 0xFC)) != 0) {
      throw Violation.malformed("a subscription has reserved bits");
    }
    Filter filter =
        new Filter(text, options & 3, (options & NO_LOCAL) != 0, (options & AS_PUBLISHED) != 0, id);
    if (filter.qos() == 3 || (filter.isShared() && filter.noLocal())) {
      throw Violation.protocol("a subscription has QoS 3, or is shared and sets No Local");
    }
    return new Wish(
        filter,
        switch (options >> 4) {
          case 0 -> Wish.Retained.ALWAYS;
          case 1 -> Wish.Retained.IF_NEW;
          case 2 -> Wish.Retained.NEVER;
          default -> throw Violation.protocol("a subscription has the retain handling 3");
        });
  }

  private Packet unsubscribe(Fields in) {
    int packetId = in.packetId();
    PacketProperties _ = PacketProperties.read(version, in);
    return new Packet.Unsubscribe(packetId, filters(in, in::text));
  }

  private static <T> List<T> filters(Fields in, Supplier<T> next) {
    List<T> all = new ArrayList<>();
    while (in.hasMore()) {
      if (all.size() == MOST_FILTERS) {
        throw new Violation(
            Reason.QUOTA_EXCEEDED, "a packet has more than " + MOST_FILTERS + " filters");
      }
      all.add(next.get());
    }
    if (all.isEmpty()) {
      throw Violation.protocol("a SUBSCRIBE or UNSUBSCRIBE has no filter");
    }
    return all;
  }

  private Packet disconnect(Fields in) {
    boolean keepsWill = code(in, OF_AN_END) != 0;
    long expiry =
        in.hasMore()
            ? PacketProperties.read(
                    version,
                    in,
                    Property.SESSION_EXPIRY,
                    Property.REASON_STRING,
                    Property.SERVER_REFERENCE)
                .number(Property.SESSION_EXPIRY, -1)
            : -1;
    return new Packet.Disconnect(
        keepsWill, expiry < 0 ? OptionalLong.empty() : OptionalLong.of(expiry));
  }
}
