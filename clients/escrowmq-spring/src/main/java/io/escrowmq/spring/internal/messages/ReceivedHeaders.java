package io.escrowmq.spring.internal.messages;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;

/**
 * The headers of a listener's Spring message: the message's properties, and {@code topic}, {@code
 * messageId}, {@code attempt}, {@code id} and {@code timestamp} unless the sender has set them.
 */
final class ReceivedHeaders extends MessageHeaders {

  private static final long serialVersionUID = 1L;

  /** A map of the headers that describe the delivery, so that they are not forwarded. */
  private static final String ADDED = "EMQ_DELIVERY_HEADERS";

  private static final List<String> DELIVERY_HEADERS = List.of("topic", "messageId", "attempt");
  private static final Pattern MESSAGE_ID = Pattern.compile("\\p{XDigit}{32,}");

  private final @Nullable UUID localId;
  private final @Nullable Long localTimestamp;

  ReceivedHeaders(MessageContent message) {
    super(null);
    localId = super.getId();
    localTimestamp = super.getTimestamp();
    Map<String, Object> headers = getRawHeaders();
    headers.putAll(message.properties());
    if (headers.keySet().containsAll(DELIVERY_HEADERS)
        && MESSAGE_ID.matcher("" + headers.get("messageId")).matches()) {
      // Older releases forward a received message with the headers of that delivery.
      DELIVERY_HEADERS.forEach(headers::remove);
    }
    Map<String, Object> delivery =
        Map.of(
            "topic",
            message.topic(),
            "messageId",
            message.received().id(),
            "attempt",
            message.received().attempt(),
            PayloadType.HEADER,
            headers.getOrDefault(PayloadType.HEADER, ""));
    DELIVERY_HEADERS.forEach(name -> headers.putIfAbsent(name, delivery.get(name)));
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
    if (name.equals(PayloadType.HEADER)) {
      return copied && PayloadType.nameOf(toSend.getPayload().getClass()).isPresent();
    }
    return copied || name.equals(ADDED);
  }

  /** Returns the id of this object, because the sender's header need not be a UUID. */
  @Override
  public @Nullable UUID getId() {
    return localId;
  }

  /** Returns the creation time of this object, because the sender's header need not be a number. */
  @Override
  public @Nullable Long getTimestamp() {
    return localTimestamp;
  }
}
