package io.escrowmq.spring.internal.messages;

import static io.escrowmq.light.internal.payload.PayloadVerifier.Strictness.OWN_TYPE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.payload.JsonLibrary;
import io.escrowmq.light.internal.payload.PayloadVerifier;
import io.escrowmq.light.internal.payload.PayloadWriter;
import io.escrowmq.light.internal.payload.RequiredPrimitives;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.CompositeMessageConverter;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.converter.SmartMessageConverter;
import org.springframework.messaging.support.GenericMessage;

/**
 * Wraps a JSON converter, and rejects a payload that the converter would not write completely, or
 * has changed while reading it. A value that was read is written again, and compared with the body.
 * A payload that lacks the member of a primitive field is rejected too. Thread-safe.
 */
public record VerifyingJsonConverter(SmartMessageConverter json, PayloadWriter writer)
    implements SmartMessageConverter {

  private static final Logger log = LoggerFactory.getLogger(VerifyingJsonConverter.class);

  /** Spring's JSON converters, by name because each needs an optional library. */
  private static final Set<String> JSON_CONVERTERS =
      Set.of(
          "JacksonJsonMessageConverter",
          "MappingJackson2MessageConverter",
          "AbstractJsonMessageConverter");

  public VerifyingJsonConverter(MessageConverter json) {
    this(new CompositeMessageConverter(List.of(json)), new PayloadWriter());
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
    String text = new String(body, UTF_8);
    String rewritten = write(value);

    UnaryOperator<String> roundTrip =
        other ->
            "" + write(json.fromMessage(new GenericMessage<>(other.getBytes(UTF_8)), type, hint));
    Function<String, Optional<String>> check =
        standard ->
            PayloadVerifier.firstLoss(OWN_TYPE, standard, value, rewritten, roundTrip)
                .or(() -> RequiredPrimitives.missing(standard, value, rewritten));
    Optional<String> loss = checkAsStandardJson(message, text, treeType(value, rewritten), check);
    if (loss.isPresent()) {
      throw new MessageConversionException(
          "the payload is not a valid " + type.getName() + ": " + loss.get());
    }
    return value;
  }

  private Optional<String> checkAsStandardJson(
      Message<?> message, String text, Class<?> tree, Function<String, Optional<String>> check) {
    if (!text.startsWith("\uFEFF") && !text.startsWith("/") && text.indexOf(0) < 0) {
      try {
        return check.apply(text);
      } catch (IllegalArgumentException e) {
        if (JsonElement.hasSeveralValues(text)) {
          return Optional.of("only the first of several JSON values would be read. Send an array");
        }
        log.debug("A payload is not standard JSON", e);
      }
    }
    // The mapper has accepted another encoding or an extension such as comments, so it must
    // translate the text to standard JSON first.
    return Optional.ofNullable(write(json.fromMessage(message, tree))).flatMap(check);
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

  private @Nullable String write(@Nullable Object value) {
    try {
      Message<?> written = value == null ? null : withTypeIds(value, SentPayload.NO_HEADERS);
      return written != null && written.getPayload() instanceof byte[] bytes
          ? new String(bytes, UTF_8).strip()
          : null;
    } catch (RuntimeException e) { // any exception of the application's mapper or getters
      log.debug("A payload cannot be written, so only its fields are verified", e);
      return null;
    }
  }

  @Override
  public @Nullable Message<?> toMessage(Object payload, @Nullable MessageHeaders headers) {
    Message<?> message = withTypeIds(payload, headers);
    if (message != null) {
      try {
        writer.check(payload, Object.class, new Library(json));
      } catch (IllegalArgumentException e) {
        throw new MessageConversionException(String.valueOf(e.getMessage()), e);
      }
    }
    return message;
  }

  private @Nullable Message<?> withTypeIds(Object payload, @Nullable MessageHeaders headers) {
    Message<?> message = json.toMessage(payload, headers);
    if (message == null || !(message.getPayload() instanceof byte[] body)) {
      return message;
    }
    return writer
        .withTypeIds(payload, () -> new String(body, UTF_8), new Library(json))
        .<Message<?>>map(text -> new GenericMessage<>(text.getBytes(UTF_8), message.getHeaders()))
        .orElse(message);
  }

  @Override
  public @Nullable Message<?> toMessage(
      Object payload, @Nullable MessageHeaders headers, @Nullable Object hint) {
    return hint == null ? toMessage(payload, headers) : json.toMessage(payload, headers, hint);
  }

  private record Library(MessageConverter json) implements JsonLibrary {
    @Override
    public String write(Object value) {
      Message<?> message = json.toMessage(value, SentPayload.NO_HEADERS);
      if (message == null || !(message.getPayload() instanceof byte[] body)) {
        throw new MessageConversionException("the converter does not write a " + value.getClass());
      }
      return new String(body, UTF_8);
    }

    @Override
    public @Nullable Object read(String text, Class<?> type) {
      return json.fromMessage(new GenericMessage<>(text.getBytes(UTF_8)), type);
    }
  }
}
