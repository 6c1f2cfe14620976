package io.escrowmq.device.topics.messages;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.CompressionFormat;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.messages.EpochTimes;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Converts device messages to ordinary broker messages and back. Stateless. */
public final class DeviceMessageCodec {

  private static final String KEYS = "mq-keys";
  private static final String ORDER = "mq-order";
  private static final String DELIVER_AT = "mq-deliver-at";
  private static final String PACKED = "mq-packed";

  /**
   * Maps the MQTT user properties with a special meaning to the system properties that other
   * protocols use for keys, ordering key and delivery time.
   */
  private static final Map<String, String> FIELDS =
      Map.of(
          KEYS, MessageProperties.KEYS,
          ORDER, PropertyNames.ORDERING_KEY,
          DELIVER_AT, MessageProperties.DELIVER_AT_MS);

  private static final String PRODUCER_GROUP = "devices";

  private DeviceMessageCodec() {}

  /**
   * The sender of a message.
   *
   * @param publisher as in {@link PublishedMessage}
   * @param clientId empty if the protocol has no client ids
   * @param user empty if authentication is disabled
   */
  public record Sender(long publisher, InetSocketAddress address, String clientId, String user) {}

  /**
   * Builds the send request for a device message.
   *
   * @throws BrokerException if the path or the delivery time is invalid
   */
  public static SendRequest request(
      DeviceMessage message, Sender sender, MessageStamp stamp, long nowMs) {
    DevicePaths.checkPath(message.path());
    PublishProperties sent = message.publishProperties();
    List<PublishProperties.Property> own = new ArrayList<>(sent.properties());
    own.removeIf(it -> MqttPropertyMapper.isSetByServer(it.name()));
    Map<String, String> stored = new LinkedHashMap<>();
    boolean plain = true;
    for (PublishProperties.Property property : own) {
      plain &= put(stored, property);
    }
    plain &= MqttPropertyMapper.add(stored, sent, sender);
    String tag = DevicePaths.tagOf(message.path());
    if (!tag.isEmpty()) {
      stored.put(MessageProperties.TAGS, tag);
    }
    ByteWriter envelope =
        new DeviceEnvelope(
                message.qos(),
                message.retain(),
                sender.publisher(),
                sent.with(plain ? List.of() : own))
            .write(new ByteWriter());
    String deliverAt = stored.get(MessageProperties.DELIVER_AT_MS);
    stamp
        .delayedBy(deliverAt == null ? 0 : Math.max(0, Long.parseLong(deliverAt) - nowMs))
        .write(envelope);
    stored.put(
        PropertyNames.DEVICE,
        Base64.getEncoder().withoutPadding().encodeToString(envelope.toArray()));
    return new SendRequestBuilder(DevicePaths.topicOf(message.path()))
        .sender(PRODUCER_GROUP, "", sender.address(), nowMs)
        .contents(MessageProperties.format(stored), message.payload().duplicate())
        .build();
  }

  /**
   * Adds an MQTT user property to the stored message properties, if its name and value allow that.
   * Returns false if the stored properties alone cannot reproduce the user property in its original
   * order; the envelope then keeps the whole list.
   */
  private static boolean put(Map<String, String> stored, PublishProperties.Property property) {
    String name = property.name();
    String value = property.value();
    if (!DevicePaths.isPrintable(name + value)) {
      return false;
    }
    String field = FIELDS.get(name);
    if (field != null) {
      stored.put(
          field, name.equals(DELIVER_AT) ? Long.toString(EpochTimes.parseMs(name, value)) : value);
      return false;
    }
    return !name.isBlank() && !PropertyNames.isReserved(name) && stored.put(name, value) == null;
  }

  /**
   * Converts a stored message of any protocol; the message's bytes must stay valid. Never fails.
   */
  public static PublishedMessage of(Message message, String path) {
    Map<String, String> stored = MessageProperties.parse(message.propertiesText());
    // If the message was replicated from another site (over a link), its sequence number, expiry
    // clock and publisher id are ignored, because they are valid only at the site where the device
    // is connected.
    boolean linked = stored.containsKey(PropertyNames.LINK_VIA);
    Optional<StampedEnvelope> stamped =
        Optional.ofNullable(stored.get(PropertyNames.DEVICE))
            .flatMap(DeviceMessageCodec::decode)
            .map(it ->
                stored.containsKey(PropertyNames.SENDER_CLIENT_ID) && !linked
                    ? it
                    : it.withoutOrigin());
    DeviceEnvelope envelope = stamped.map(StampedEnvelope::envelope).orElse(DeviceEnvelope.FOREIGN);
    PublishProperties fields =
        MqttPropertyMapper.take(stored, envelope.publishProperties(), stamped.isEmpty());
    List<PublishProperties.Property> properties =
        new ArrayList<>(envelope.publishProperties().properties());
    if (properties.isEmpty()) {
      addUserProperties(stored, properties);
    }
    ByteBuffer body = message.body();
    if ((message.systemFlag() & MessageFormat.FLAG_COMPRESSED) != 0) {
      body = decompress(body, properties);
    }
    DeviceMessage deviceMessage =
        new DeviceMessage(path, body, envelope.qos(), envelope.retain(), fields.with(properties));
    // Prefer the store time, which for a delayed message is when it became due. A retained copy has
    // none, so use its born time.
    long sinceMs = message.storeTimeMs() > 0 ? message.storeTimeMs() : message.bornTimeMs();
    return new PublishedMessage(
        deviceMessage,
        envelope.publisher(),
        linked ? sinceMs - PropertyNames.waitedMs(message.propertiesText()) : sinceMs,
        stamped.map(StampedEnvelope::stamp).orElse(MessageStamp.NONE));
  }

  /**
   * Returns the {@link MessageStamp#sequence} of a message that an MQTT client of this site sent,
   * and 0 for any other message. Sequence numbers from other senders come from another counter, and
   * a high one would delay the message's queue when queues are merged.
   */
  public static long sequenceOf(Message message) {
    String properties = message.propertiesText();
    return MessageProperties.find(properties, PropertyNames.SENDER_CLIENT_ID)
        .filter(_ -> MessageProperties.find(properties, PropertyNames.LINK_VIA).isEmpty())
        .flatMap(_ -> MessageProperties.find(properties, PropertyNames.DEVICE))
        .flatMap(DeviceMessageCodec::decode)
        .map(it -> it.stamp().sequence())
        .orElse(0L);
  }

  private record StampedEnvelope(DeviceEnvelope envelope, MessageStamp stamp) {
    /**
     * Returns the envelope without its stamp and publisher id, for a message that no session of
     * this site has published. Such a message was replicated from another site, was forwarded or
     * forged by a producer, or came from a client without a session.
     *
     * <p>An envelope without a stamp was written by an earlier release, which stored no client id
     * either. It keeps its publisher id.
     */
    StampedEnvelope withoutOrigin() {
      return stamp.equals(MessageStamp.NONE)
          ? this
          : new StampedEnvelope(
              new DeviceEnvelope(
                  envelope.qos(), envelope.retain(), 0, envelope.publishProperties()),
              MessageStamp.NONE);
    }
  }

  private static Optional<StampedEnvelope> decode(String text) {
    try {
      ByteReader in = new ByteReader(Base64.getDecoder().decode(text));
      return Optional.of(new StampedEnvelope(DeviceEnvelope.read(in), MessageStamp.read(in)));
    } catch (IllegalArgumentException _) {
      // The envelope is invalid, so no device wrote it. Treat the message as one of another
      // protocol, although it has the envelope property.
      return Optional.empty();
    }
  }

  private static void addUserProperties(
      Map<String, String> stored, List<PublishProperties.Property> properties) {
    stored.forEach((name, value) -> {
      if (!PropertyNames.isSystem(name)) {
        properties.add(
            new PublishProperties.Property(
                DeviceEnvelope.printable(name), DeviceEnvelope.printable(value)));
      }
    });
    for (String name : List.of(KEYS, ORDER, DELIVER_AT)) {
      String value = stored.getOrDefault(FIELDS.get(name), "");
      if (!value.isEmpty()) {
        properties.add(new PublishProperties.Property(name, DeviceEnvelope.printable(value)));
      }
    }
  }

  /**
   * Decompresses a body that a RocketMQ producer compressed with zlib. A body in another format, or
   * too large once decompressed, is returned unchanged, and the user property {@code mq-packed}
   * names its format.
   */
  private static ByteBuffer decompress(
      ByteBuffer body, List<PublishProperties.Property> properties) {
    String compression;
    try {
      long length = CompressionFormat.ZLIB.length(body, CompressionFormat.MAX_BODY_BYTES);
      if (length <= CompressionFormat.MAX_BODY_BYTES) {
        return ByteBuffer.wrap(CompressionFormat.ZLIB.decompress(body, (int) length));
      }
      compression = "zlib";
    } catch (IOException _) {
      compression = CompressionFormat.unsupportedFormat(body);
    }
    properties.add(new PublishProperties.Property(PACKED, compression));
    return body;
  }
}
