package io.escrowmq.spring.internal.messages;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;

/**
 * The result of converting a payload. It shares no mutable value with the caller or the converter.
 *
 * @param headers the headers of a Spring message, and those that are needed to read the bytes back
 * @param typeHeaders those of the headers that name the type of the payload; empty if its class has
 *     no type name
 */
public record SentPayload(ByteBuffer body, SentHeaders headers, Map<String, String> typeHeaders) {

  static final MessageHeaders NO_HEADERS = new MessageHeaders(Map.of());

  /**
   * Converts a payload, or the payload and headers of a Spring message.
   *
   * @param contentType overrides the content type of a Spring message
   */
  public static SentPayload of(
      Object payload, @Nullable String contentType, MessageConverter converter) {
    if (payload instanceof Message<?> message) {
      SentHeaders own = SentHeaders.of(message);
      SentPayload content =
          of(
              message.getPayload(),
              contentType == null ? own.properties().get(MessageHeaders.CONTENT_TYPE) : contentType,
              converter);
      TypeHeaders.apply(content.typeHeaders(), own.properties());
      return withTypeOf(content.body(), own.withDefaults(content.headers()), content.typeHeaders());
    }
    Message<?> converted = converter.toMessage(payload, charsetFor(payload, contentType));
    if (converted == null || !(converted.getPayload() instanceof byte[] bytes)) {
      throw new MessageConversionException(
          "no message converter can serialize a " + payload.getClass().getName());
    }
    SentHeaders headers = SentHeaders.ofConverter(converted);
    Map<String, String> ofPayload = TypeHeaders.of(payload, bytes, headers.properties());
    TypeHeaders.apply(ofPayload, headers.properties());
    return withTypeOf(ByteBuffer.wrap(bytes.clone()), headers, ofPayload);
  }

  private static SentPayload withTypeOf(
      ByteBuffer body, SentHeaders headers, Map<String, String> ofPayload) {
    if (headers.properties().entrySet().containsAll(ofPayload.entrySet())) {
      return new SentPayload(body, headers, ofPayload);
    }
    Map<String, String> type = new HashMap<>(ofPayload);
    type.replaceAll(headers.properties()::getOrDefault);
    return new SentPayload(body, headers, type);
  }

  /**
   * Passes a content type with a charset to the converter of a text, because listeners decode by
   * that charset.
   */
  private static MessageHeaders charsetFor(Object payload, @Nullable String contentType) {
    return payload instanceof CharSequence
            && contentType != null
            && contentType.contains("charset=")
        ? new MessageHeaders(Map.of(MessageHeaders.CONTENT_TYPE, contentType))
        : NO_HEADERS;
  }
}
