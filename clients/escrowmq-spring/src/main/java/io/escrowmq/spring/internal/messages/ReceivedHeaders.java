package io.escrowmq.spring.internal.messages;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;

/**
 * The headers of a listener's Spring message: the message's properties, and {@code topic}, {@code
 * messageId}, {@code attempt}, {@code id} and {@code timestamp} unless the sender has set them.
 */
public final class ReceivedHeaders extends MessageHeaders {

  private static final long serialVersionUID = 1L;

  /** A map of the headers that describe the delivery, so that they are not forwarded. */
  private static final String ADDED = "EMQ_DELIVERY_HEADERS";

  private static final List<String> DELIVERY_HEADERS = List.of("topic", "messageId", "attempt");
  private static final Pattern MESSAGE_ID = Pattern.compile("\\p{XDigit}{32,}");

  /** The headers of the delivery, including those that a sender's header hides. */
  private final HashMap<String, Object> delivery = new HashMap<>();

  ReceivedHeaders(ReceivedMessage message) {
    super(null);
    Map<String, Object> headers = getRawHeaders();
    delivery.putAll(headers);
    delivery.put("topic", message.topic());
    delivery.put("messageId", message.received().id());
    delivery.put("attempt", message.received().attempt());
    message.copyPropertiesTo(headers);
    if (headers.keySet().containsAll(DELIVERY_HEADERS)
        && MESSAGE_ID.matcher("" + headers.get("messageId")).matches()) {
      // Older releases forward a received message with the headers of that delivery.
      DELIVERY_HEADERS.forEach(headers::remove);
    }
    delivery.forEach(headers::putIfAbsent);
    TypeHeaders.confirm(headers);
    TypeHeaders.NAMES.forEach(name -> delivery.put(name, headers.getOrDefault(name, "")));
    headers.put(ADDED, delivery);
  }

  /**
   * Whether a header was copied from a received message, and is not true of the message to send: it
   * describes the delivery, or the type of a payload that may have been replaced.
   */
  static boolean describesDelivery(Message<?> toSend, String name) {
    MessageHeaders headers = toSend.getHeaders();
    boolean copied =
        headers.get(ADDED) instanceof Map<?, ?> delivery
            && Objects.equals(delivery.get(name), headers.get(name));
    if (TypeHeaders.NAMES.contains(name)) {
      return copied && !PayloadType.headersOf(toSend.getPayload().getClass()).isEmpty();
    }
    return copied || name.equals(ADDED);
  }

  /** Replaces a sender's value by the delivery's value that it hides; false if it hides none. */
  @SuppressWarnings("ReferenceEquality") // another header may have the same text
  public boolean unhide(@Nullable Object sent) {
    for (Map.Entry<String, Object> own : delivery.entrySet()) {
      if (get(own.getKey()) == sent && !own.getValue().equals(sent)) {
        getRawHeaders().put(own.getKey(), own.getValue());
        return true;
      }
    }
    return false;
  }

  /** Returns the delivery's value if only that has the type, as for {@link #getTimestamp}. */
  @Override
  public <T> @Nullable T get(Object name, Class<T> type) {
    Object own = delivery.get(name);
    return !type.isInstance("") && type.isInstance(own) ? type.cast(own) : super.get(name, type);
  }
}
