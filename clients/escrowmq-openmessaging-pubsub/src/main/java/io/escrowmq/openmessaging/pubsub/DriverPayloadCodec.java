package io.escrowmq.openmessaging.pubsub;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.openmessaging.api.MessageBuilder;
import io.openmessaging.api.OMSBuiltinKeys;
import io.openmessaging.api.serialization.Deserializer;
import io.openmessaging.api.serialization.Serializer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts between objects and message bodies with the application's serializer and deserializer.
 * Without them, only UTF-8 strings and byte arrays are supported. Thread-safe if the serializer and
 * deserializer are.
 */
final class DriverPayloadCodec {

  private final @Nullable Serializer<Object> serializer;
  private final @Nullable Deserializer<?> deserializer;

  private DriverPayloadCodec(
      @Nullable Serializer<Object> serializer, @Nullable Deserializer<?> deserializer) {
    this.serializer = serializer;
    this.deserializer = deserializer;
  }

  /** Creates a codec with the classes that the attributes name. */
  static DriverPayloadCodec of(Map<String, String> attributes) {
    @SuppressWarnings("unchecked") // only the application knows the serializer's type
    Serializer<Object> serializer =
        (Serializer<Object>) instantiate(attributes, OMSBuiltinKeys.SERIALIZER, Serializer.class);
    return new DriverPayloadCodec(
        serializer, instantiate(attributes, OMSBuiltinKeys.DESERIALIZER, Deserializer.class));
  }

  private static <T> @Nullable T instantiate(
      Map<String, String> attributes, String attribute, Class<T> type) {
    String name = attributes.get(attribute);
    if (name == null) {
      return null;
    }
    try {
      ClassLoader loader = Thread.currentThread().getContextClassLoader();
      return Class.forName(
              name, true, loader == null ? DriverPayloadCodec.class.getClassLoader() : loader)
          .asSubclass(type)
          .getConstructor()
          .newInstance();
    } catch (ReflectiveOperationException | ClassCastException e) {
      throw new DriverException(
          DriverErrorCode.BAD_SETTING,
          ("the %s %s cannot be used: it must be a public class that implements %s and has a"
                  + " no-argument constructor")
              .formatted(attribute, name, type.getSimpleName()),
          e);
    }
  }

  /** Returns a builder of messages whose values this codec serializes. */
  <T> MessageBuilder<T> builder() {
    return new EscrowMessageBuilder<>(this);
  }

  /** Serializes an object to a message body. */
  byte[] serialize(@Nullable String topic, @Nullable Object value) {
    if (serializer != null) {
      return serializer.serialize(topic, value);
    }
    if (value instanceof byte[] bytes) {
      return bytes;
    }
    if (value instanceof String text) {
      return text.getBytes(UTF_8);
    }
    throw new DriverException(
        DriverErrorCode.BAD_MESSAGE,
        "without a serializer a value must be a byte array or a string, but got "
            + (value == null ? "nothing" : "a " + value.getClass().getName())
            + ": set a serializer in the property "
            + OMSBuiltinKeys.SERIALIZER);
  }

  /** Deserializes a message body. */
  <T> @Nullable T deserialize(String topic, byte[] body, Class<T> type) {
    Object value = body;
    if (deserializer != null) {
      value = deserializer.deserialize(topic, body);
    } else if (type == String.class) {
      value = new String(body, UTF_8);
    }
    if (value == null || type.isInstance(value)) {
      return type.cast(value);
    }
    throw new DriverException(
        DriverErrorCode.BAD_MESSAGE,
        ("a message of %s was deserialized to a %s, but its listener expects a %s: set a"
                + " matching deserializer in the property %s")
            .formatted(
                topic, value.getClass().getName(), type.getName(), OMSBuiltinKeys.DESERIALIZER));
  }
}
