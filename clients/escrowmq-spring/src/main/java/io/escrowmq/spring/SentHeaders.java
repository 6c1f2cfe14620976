package io.escrowmq.spring;

import io.escrowmq.light.internal.PropertyCodec;
import java.time.temporal.Temporal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.util.MimeType;
import org.springframework.util.MimeTypeUtils;

/**
 * The headers of a Spring message as properties of an outgoing message: strings, and values with a
 * short string form. Process-local headers, such as a reply channel, are not sent, nor are the
 * properties that a server set on a received message.
 *
 * @param tag the value of the header {@code TAGS}, under which a received message carries its tag
 * @param keys the value of the header {@code KEYS}, split at spaces
 * @param properties all other headers
 */
record SentHeaders(@Nullable String tag, List<String> keys, Map<String, String> properties) {

  /**
   * The content types that are not sent as a header. Listeners assume these types anyway, and a
   * listener with a String parameter would reject a message that is labelled as JSON.
   */
  private static final List<MimeType> PLAIN_TYPES =
      List.of(
          MimeTypeUtils.APPLICATION_OCTET_STREAM,
          MimeTypeUtils.TEXT_PLAIN,
          MimeTypeUtils.APPLICATION_JSON);

  /**
   * Returns the headers of a converted message, without the content type if that is one of {@code
   * PLAIN_TYPES}.
   */
  static SentHeaders ofConverter(Message<?> converted) {
    SentHeaders all = of(converted);
    Object type = converted.getHeaders().get(MessageHeaders.CONTENT_TYPE);
    if (type instanceof MimeType known
        && PLAIN_TYPES.stream().anyMatch(known::equalsTypeAndSubtype)) {
      all.properties().remove(MessageHeaders.CONTENT_TYPE);
    }
    return all;
  }

  static SentHeaders of(Message<?> message) {
    Map<String, String> texts = new LinkedHashMap<>();
    message
        .getHeaders()
        .forEach((name, value) -> {
          boolean own =
              name.equals(MessageHeaders.ID)
                  || name.equals(MessageHeaders.TIMESTAMP)
                  || PropertyCodec.isProtocolName(name);
          if (!own && isSimpleValue(value) && !value.toString().isBlank()) {
            texts.put(name, value.toString());
          }
        });
    MessageHeaders headers = message.getHeaders();
    Object tag = headers.get(PropertyCodec.TAG);
    Object keys = headers.get(PropertyCodec.KEYS);
    return new SentHeaders(
        tag == null ? null : tag.toString(),
        keys == null ? List.of() : List.of(keys.toString().strip().split(" +", -1)),
        texts);
  }

  private static boolean isSimpleValue(Object value) {
    return value instanceof CharSequence
        || value instanceof Number
        || value instanceof Boolean
        || value instanceof Enum<?>
        || value instanceof UUID
        || value instanceof Temporal
        || value instanceof MimeType;
  }
}
