package io.escrowmq.protocol.mqtt.wire;

import io.escrowmq.device.topics.clients.SubscribeRequest;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.spi.protocol.DevicePaths;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/** Decodes the packets that a client sends after CONNECT. Stateless. */
record PacketReader(MqttVersion version) {

  private static final int MAX_FILTERS = 10_000;
  private static final int DUP = 0x08;
  private static final int NO_LOCAL = 0x04;
  private static final int AS_PUBLISHED = 0x08;

  /** The reason codes that a client may send in PUBACK and PUBREC. */
  private static final Set<Integer> PUBACK_CODES =
      Set.of(0x00, 0x10, 0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99);

  private static final Set<Integer> PUBREL_CODES = Set.of(0x00, 0x92);
  private static final Set<Integer> DISCONNECT_CODES =
      Set.of(0x00, 0x04, 0x80, 0x81, 0x82, 0x83, 0x90, 0x93, 0x94, 0x95, 0x96, 0x97, 0x98, 0x99);

  /**
   * Decodes one packet.
   *
   * @param first the first byte, with type and flags
   */
  MqttPacket read(int first, PacketFieldReader in) {
    MqttPacket packet =
        first >> 4 == 3
            ? publish(first, in)
            : switch (first) {
              case 0x40 -> new MqttPacket.PubAck(acknowledgedId(in, PUBACK_CODES));
              case 0x50 ->
                  new MqttPacket.PubRec(
                      in.packetId(), reason(in, PUBACK_CODES) < ReasonCode.FIRST_FAILURE);
              case 0x62 -> new MqttPacket.PubRel(acknowledgedId(in, PUBREL_CODES));
              case 0x70 -> new MqttPacket.PubComp(acknowledgedId(in, PUBREL_CODES));
              case 0x82 -> subscribe(in);
              case 0xA2 -> unsubscribe(in);
              case 0xC0 -> new MqttPacket.PingReq();
              case 0xE0 -> disconnect(in);
              case 0x10, 0x20, 0x90, 0xB0, 0xD0, 0xF0 ->
                  throw MqttException.protocol(
                      "the client may not send a packet of type " + (first >> 4) + " now");
              default ->
                  throw MqttException.malformed(
                      "invalid packet type or flags in the first byte: " + first);
            };
    in.end();
    return packet;
  }

  static boolean hasWildcard(String path) {
    return path.contains(DevicePaths.ONE) || path.contains(DevicePaths.ALL);
  }

  private MqttPacket publish(int first, PacketFieldReader in) {
    int qos = (first >> 1) & 3;
    if (qos == 3 || (qos == 0 && (first & DUP) != 0)) {
      throw MqttException.malformed("the flags of a PUBLISH contradict each other");
    }
    String path = in.text();
    int packetId = qos == 0 ? 0 : in.packetId();
    PacketProperties properties =
        PacketProperties.read(
            version,
            in,
            MqttProperty.PAYLOAD_FORMAT,
            MqttProperty.MESSAGE_EXPIRY,
            MqttProperty.CONTENT_TYPE,
            MqttProperty.RESPONSE_TOPIC,
            MqttProperty.CORRELATION_DATA,
            MqttProperty.TOPIC_ALIAS);
    int alias = (int) properties.number(MqttProperty.TOPIC_ALIAS, 0);
    checkName(path, alias, properties.has(MqttProperty.TOPIC_ALIAS));
    return new MqttPacket.Publish(
        new DeviceMessage(
            path,
            ByteBuffer.wrap(in.rest()),
            qos,
            (first & 1) != 0,
            properties.publishProperties()),
        packetId,
        alias);
  }

  private static void checkName(String path, int alias, boolean hasAlias) {
    if (hasAlias && alias == 0) {
      throw new MqttException(ReasonCode.ALIAS_INVALID, "a topic alias must not be 0");
    }
    if (path.isEmpty() && !hasAlias) {
      throw MqttException.protocol("a PUBLISH has neither a topic nor an alias");
    }
    if (hasWildcard(path)) {
      throw new MqttException(
          ReasonCode.TOPIC_INVALID, "the topic of a PUBLISH must not contain a wildcard");
    }
  }

  private int acknowledgedId(PacketFieldReader in, Set<Integer> reasons) {
    int packetId = in.packetId();
    int _ = reason(in, reasons);
    return packetId;
  }

  private int reason(PacketFieldReader in, Set<Integer> reasons) {
    int reason = code(in, reasons);
    if (in.hasMore()) {
      PacketProperties _ = PacketProperties.read(version, in, MqttProperty.REASON_STRING);
    }
    return reason;
  }

  private int code(PacketFieldReader in, Set<Integer> reasons) {
    int code = version == MqttVersion.V5 && in.hasMore() ? in.oneByte() : 0;
    if (!reasons.contains(code)) {
      throw MqttException.protocol("this packet cannot have the reason code " + code);
    }
    return code;
  }

  private MqttPacket subscribe(PacketFieldReader in) {
    int packetId = in.packetId();
    int id =
        (int)
            PacketProperties.read(version, in, MqttProperty.SUBSCRIPTION_ID)
                .aboveZero(MqttProperty.SUBSCRIPTION_ID, 0);
    return new MqttPacket.Subscribe(
        packetId, filters(in, () -> subscribeRequest(filterText(in), in.oneByte(), id)));
  }

  private SubscribeRequest subscribeRequest(String text, int options, int id) {
    if ((options & (version == MqttVersion.V5 ? 0xC0 : 0xFC)) != 0) {
      throw MqttException.malformed("a subscription has reserved option bits set");
    }
    TopicFilter filter =
        new TopicFilter(
            text, options & 3, (options & NO_LOCAL) != 0, (options & AS_PUBLISHED) != 0, id);
    if (filter.qos() == 3 || (filter.isShared() && filter.noLocal())) {
      throw MqttException.protocol("a subscription has QoS 3, or is shared and sets No Local");
    }
    return new SubscribeRequest(
        filter,
        switch (options >> 4) {
          case 0 -> SubscribeRequest.RetainHandling.ALWAYS;
          case 1 -> SubscribeRequest.RetainHandling.IF_NEW;
          case 2 -> SubscribeRequest.RetainHandling.NEVER;
          default ->
              throw MqttException.protocol(
                  "a subscription has the invalid Retain Handling value 3");
        });
  }

  private MqttPacket unsubscribe(PacketFieldReader in) {
    int packetId = in.packetId();
    PacketProperties _ = PacketProperties.read(version, in);
    return new MqttPacket.Unsubscribe(packetId, filters(in, () -> filterText(in)));
  }

  /** Reads a topic filter. An empty filter is a protocol error (MQTT 5.0, 4.7.3-1 and 4.8.2-2). */
  private static String filterText(PacketFieldReader in) {
    String text = in.text();
    if (TopicFilter.isEmpty(text)) {
      throw MqttException.protocol("a topic filter is empty, or has nothing after $share/NAME/");
    }
    return text;
  }

  private static <T> List<T> filters(PacketFieldReader in, Supplier<T> next) {
    List<T> all = new ArrayList<>();
    while (in.hasMore()) {
      if (all.size() == MAX_FILTERS) {
        throw new MqttException(
            ReasonCode.QUOTA_EXCEEDED, "a packet has more than " + MAX_FILTERS + " filters");
      }
      all.add(next.get());
    }
    if (all.isEmpty()) {
      throw MqttException.protocol("a SUBSCRIBE or UNSUBSCRIBE has no filter");
    }
    return all;
  }

  private MqttPacket disconnect(PacketFieldReader in) {
    boolean keepsWill = code(in, DISCONNECT_CODES) != 0;
    long expiry =
        in.hasMore()
            ? PacketProperties.read(
                    version,
                    in,
                    MqttProperty.SESSION_EXPIRY,
                    MqttProperty.REASON_STRING,
                    MqttProperty.SERVER_REFERENCE)
                .number(MqttProperty.SESSION_EXPIRY, -1)
            : -1;
    return new MqttPacket.Disconnect(
        keepsWill, expiry < 0 ? OptionalLong.empty() : OptionalLong.of(expiry));
  }
}
