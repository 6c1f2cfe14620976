package io.escrowmq.spring.internal.messages;

import io.escrowmq.light.internal.PropertyCodec;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.MessageHeaders;
import org.springframework.util.MimeType;
import org.springframework.util.MimeTypeUtils;

/**
 * The headers of a Spring message as properties of an outgoing message, in the text form of {@link
 * HeaderValues}. Process-local headers, such as a reply channel, are not sent, nor are the
 * properties that a server set on a received message.
 *
 * @param tag the value of the header {@code TAGS}, under which a received message carries its tag
 * @param keys the value of the header {@code KEYS}, split at spaces
 * @param properties all other headers
 */
public record SentHeaders(@Nullable String tag, List<String> keys, Map<String, String> properties) {

  /**
   * The content types that are not sent as a header. Listeners assume these types anyway, and in
   * older releases a listener with a String parameter rejects a message that is labelled as JSON.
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
    MessageHeaders headers = converted.getHeaders();
    boolean plain =
        headers.get(MessageHeaders.CONTENT_TYPE) instanceof MimeType known
            && known.isPresentIn(PLAIN_TYPES);
    SentHeaders all = of(converted);
    if (plain) {
      all.properties().remove(MessageHeaders.CONTENT_TYPE);
    }
    return all;
  }

  /**
   * Returns the headers of a message.
   *
   * @throws IllegalArgumentException if a header has no text form
   */
  public static SentHeaders of(Message<?> message) {
    Map<String, String> texts = new LinkedHashMap<>();
    message
        .getHeaders()
        .forEach((name, value) -> {
          if (value != null
              && !isLocal(name, value)
              && !ReceivedHeaders.describesDelivery(message, name)) {
            String text = HeaderValues.text(value);
            if (text != null) {
              texts.put(name, text);
            } else {
              throw new IllegalArgumentException(
                  "The header '%s' cannot be sent, because a %s has no text form. Convert it to a String, or remove it"
                      .formatted(name, value.getClass().getTypeName()));
            }
          }
        });
    MessageHeaders headers = message.getHeaders();
    Object tag = headers.get(PropertyCodec.TAG);
    Object keys = headers.get(PropertyCodec.KEYS);
    return new SentHeaders(
        tag == null ? null : anyText(tag), keys == null ? List.of() : keysIn(keys), texts);
  }

  private static List<String> keysIn(Object header) {
    return header instanceof Collection<?> several
        ? several.stream().flatMap(key -> keysIn(key).stream()).toList()
        : List.of(anyText(header).strip().split(" +", -1));
  }

  private static String anyText(Object value) {
    String text = HeaderValues.text(value);
    return text == null ? value.toString() : text;
  }

  private static boolean isLocal(String name, Object value) {
    return switch (name) {
      case MessageHeaders.ID,
          MessageHeaders.TIMESTAMP,
          MessageHeaders.REPLY_CHANNEL,
          MessageHeaders.ERROR_CHANNEL ->
          !(value instanceof String);
      default -> value instanceof MessageChannel || PropertyCodec.isProtocolName(name);
    };
  }

  /** Returns these headers, completed by the others. */
  SentHeaders withDefaults(SentHeaders others) {
    Map<String, String> all = new LinkedHashMap<>(others.properties);
    all.putAll(properties);
    return new SentHeaders(
        tag == null ? others.tag : tag, keys.isEmpty() ? others.keys : keys, all);
  }
}
