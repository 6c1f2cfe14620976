package io.escrowmq.spring.internal.messages;

import static io.escrowmq.light.internal.payload.PayloadVerifier.Strictness.OWN_TYPE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.payload.PayloadVerifier;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.CompositeMessageConverter;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.converter.SmartMessageConverter;

/**
 * Wraps a JSON converter, and rejects a payload that the converter has changed while reading it.
 * The value is written again; only if the bytes differ from the body are the two texts parsed and
 * compared. Thread-safe.
 */
public final class VerifyingJsonConverter implements SmartMessageConverter {

  private static final Logger log = LoggerFactory.getLogger(VerifyingJsonConverter.class);

  /** Spring's JSON converters, by name because each needs an optional library. */
  private static final Set<String> JSON_CONVERTERS =
      Set.of(
          "JacksonJsonMessageConverter",
          "MappingJackson2MessageConverter",
          "AbstractJsonMessageConverter");

  private final SmartMessageConverter json;

  public VerifyingJsonConverter(MessageConverter json) {
    this.json =
        json instanceof SmartMessageConverter smart
            ? smart
            : new CompositeMessageConverter(List.of(json));
  }

  /** Wraps the converter if it is one of Spring's JSON converters. */
  public static MessageConverter ifJson(MessageConverter converter) {
    for (Class<?> type = converter.getClass(); type != null; type = type.getSuperclass()) {
      if (JSON_CONVERTERS.contains(type.getSimpleName())) {
        return new VerifyingJsonConverter(converter);
      }
    }
    return converter;
  }

  @Override
  public @Nullable Object fromMessage(Message<?> message, Class<?> type) {
    return fromMessage(message, type, null);
  }

  @Override
  public @Nullable Object fromMessage(Message<?> message, Class<?> type, @Nullable Object hint) {
    Object value = json.fromMessage(message, type, hint);
    if (value == null
        || value instanceof byte[]
        || !(message.getPayload() instanceof byte[] body)) {
      return value;
    }
    byte[] rewritten = write(value);
    if (!Arrays.equals(body, rewritten)) {
      Optional<String> loss =
          firstLoss(
              message,
              body,
              value,
              rewritten == null ? null : new String(rewritten, UTF_8).strip());
      if (loss.isPresent()) {
        throw new MessageConversionException(
            "the payload is not a valid " + type.getName() + ": " + loss.get());
      }
    }
    return value;
  }

  private Optional<String> firstLoss(
      Message<?> message, byte[] body, Object value, @Nullable String rewritten) {
    String text = new String(body, UTF_8);
    if (!text.startsWith("\uFEFF") && !text.startsWith("/") && text.indexOf(0) < 0) {
      try {
        return PayloadVerifier.firstLoss(OWN_TYPE, text, value, rewritten);
      } catch (IllegalArgumentException e) {
        if (JsonElement.hasSeveralValues(text)) {
          return Optional.of("only the first of several JSON values would be read. Send an array");
        }
        log.debug("The payload of a {} is not standard JSON", value.getClass(), e);
      }
    }
    // The mapper has accepted another encoding or an extension such as comments, so it must
    // translate the text to standard JSON first.
    Object tree = json.fromMessage(message, treeType(value, rewritten));
    byte[] standard = tree == null ? null : write(tree);
    return standard == null
        ? Optional.empty()
        : PayloadVerifier.firstLoss(OWN_TYPE, new String(standard, UTF_8), value, rewritten);
  }

  /**
   * Returns a type that holds any JSON of the value's shape. For Object, converters return the
   * bytes.
   */
  private static Class<?> treeType(Object value, @Nullable String rewritten) {
    if (rewritten == null || rewritten.startsWith("{")) {
      return Map.class;
    }
    return rewritten.startsWith("[") ? List.class : value.getClass();
  }

  private byte @Nullable [] write(Object value) {
    try {
      Message<?> written = json.toMessage(value, SentPayload.NO_HEADERS);
      return written != null && written.getPayload() instanceof byte[] bytes ? bytes : null;
    } catch (RuntimeException e) { // any exception of the application's mapper or getters
      log.debug("A {} cannot be written, so only its fields are verified", value.getClass(), e);
      return null;
    }
  }

  @Override
  public @Nullable Message<?> toMessage(Object payload, @Nullable MessageHeaders headers) {
    return json.toMessage(payload, headers);
  }

  @Override
  public @Nullable Message<?> toMessage(
      Object payload, @Nullable MessageHeaders headers, @Nullable Object hint) {
    return json.toMessage(payload, headers, hint);
  }
}
