package io.escrowmq.device.topics.messages;

import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.messages.MessageMetadata;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Bytes;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The message properties through which clients of other protocols read and set the fields of an
 * MQTT 5 message, and see its sender. Stateless.
 */
final class MqttPropertyMapper {
  private static final String RESPONSE_TOPIC = "mq-response-topic";
  private static final String CORRELATION = "mq-correlation-data";

  // The topic and tag to which a producer of another protocol must send its reply, so that the
  // reply arrives at the MQTT response topic.
  private static final String REPLY_TOPIC = "mq-reply-topic";
  private static final String REPLY_TAG = "mq-reply-tag";

  private static final Set<String> SET_BY_SERVER =
      Set.of(
          PropertyNames.SENDER_CLIENT_ID,
          PropertyNames.SENDER_USER,
          PropertyNames.LINK_VIA,
          PropertyNames.LINK_WAITED,
          REPLY_TOPIC,
          REPLY_TAG);

  /**
   * The maximum length of a value that is exposed as a message property, because the properties
   * have a size limit. Longer values are stored only in the {@link DeviceEnvelope}.
   */
  private static final int MAX_VALUE_LENGTH = 2_048;

  private MqttPropertyMapper() {}

  /**
   * Returns whether only the server sets the property. Devices neither set nor receive such a
   * property.
   */
  static boolean isSetByServer(String name) {
    return SET_BY_SERVER.contains(name);
  }

  /**
   * Adds the content type, response topic, correlation data and sender to the stored properties.
   * Returns false if one of them replaced a user property with the same name.
   */
  static boolean add(
      Map<String, String> stored, PublishProperties fields, DeviceMessageCodec.Sender sender) {
    Bytes correlation = fields.correlation();
    boolean kept = put(stored, MessageMetadata.CONTENT_TYPE, fields.contentType());
    kept &= put(stored, RESPONSE_TOPIC, fields.responseTopic());
    kept &=
        put(
            stored,
            CORRELATION,
            correlation == null ? null : Base64.getEncoder().encodeToString(correlation.toArray()));
    String response = stored.get(RESPONSE_TOPIC);
    if (response != null) {
      kept &= put(stored, REPLY_TOPIC, DevicePaths.topicOf(response));
      kept &= put(stored, REPLY_TAG, DevicePaths.tagOf(response));
    }
    kept &=
        put(stored, PropertyNames.SENDER_CLIENT_ID, DeviceEnvelope.printable(sender.clientId()));
    return put(stored, PropertyNames.SENDER_USER, DeviceEnvelope.printable(sender.user())) && kept;
  }

  private static boolean put(Map<String, String> stored, String name, @Nullable String value) {
    if (value == null) {
      return true;
    }
    boolean fits =
        !value.isEmpty() && value.length() <= MAX_VALUE_LENGTH && DevicePaths.isPrintable(value);
    return (fits ? stored.put(name, value) : stored.remove(name)) == null;
  }

  /**
   * Returns the MQTT 5 fields of a stored message, such as content type and response topic, and
   * removes the properties that mirror these fields from {@code stored}.
   *
   * @param envelope the fields that a device has sent
   * @param foreign whether the message is from another protocol
   */
  static PublishProperties take(
      Map<String, String> stored, PublishProperties envelope, boolean foreign) {
    String type = envelope.contentType();
    if (type != null) {
      stored.remove(MessageMetadata.CONTENT_TYPE);
    } else if (foreign) {
      type = MessageMetadata.contentType(stored).map(DeviceEnvelope::printable).orElse(null);
    }
    String response =
        take(stored, RESPONSE_TOPIC, envelope.responseTopic(), DeviceEnvelope::responseTopic);
    Bytes correlation =
        take(stored, CORRELATION, envelope.correlation(), MqttPropertyMapper::fromBase64);
    SET_BY_SERVER.forEach(stored::remove);
    return new PublishProperties(
        envelope.expirySeconds(),
        envelope.text(),
        type,
        response,
        correlation,
        envelope.properties());
  }

  /**
   * Returns the field that the device sent, or else the parsed property, and removes the property
   * from the map. A property that cannot be parsed stays a user property, so that the receiver can
   * see the mistake.
   */
  private static <T> @Nullable T take(
      Map<String, String> stored,
      String name,
      @Nullable T sent,
      Function<String, @Nullable T> parser) {
    String text = stored.get(name);
    T value = sent != null || text == null ? sent : parser.apply(text);
    if (value != null) {
      stored.remove(name);
    }
    return value;
  }

  private static @Nullable Bytes fromBase64(String text) {
    try {
      return Bytes.wrap(Base64.getDecoder().decode(text));
    } catch (IllegalArgumentException _) {
      return null;
    }
  }
}
