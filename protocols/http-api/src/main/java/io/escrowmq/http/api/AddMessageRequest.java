package io.escrowmq.http.api;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A message to add.
 *
 * @param sequence the caller's sequence number of the message, 0 to 1023
 * @param keys a list, or one string with keys separated by spaces
 * @param tags an alias of {@code tag}
 * @param body the body as text, or any other JSON value, which is stored as it was written; use
 *     {@code bodyBase64} for binary data
 * @param deliverAt the earliest time of visibility, in milliseconds since the epoch or as an
 *     ISO-8601 string
 * @param delayMs the delay until the message becomes visible; cannot be combined with {@code
 *     deliverAt}
 * @param priority from 0, where a larger number is more urgent; excludes {@code orderingKey}
 */
public record AddMessageRequest(
    @Nullable String group,
    @Nullable Integer sequence,
    @Nullable String topic,
    @Nullable String orderingKey,
    @JsonFormat(with = JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY) @Nullable List<String> keys,
    @Nullable String tag,
    @Nullable String tags,
    @Nullable Map<String, @Nullable String> properties,
    @Nullable String body,
    @Nullable String bodyBase64,
    @Nullable Object deliverAt,
    @Nullable Long delayMs,
    @Nullable Integer priority) {

  /** Validates the fields, and returns the message that they describe. */
  public PlainMessage message(long nowMs) {
    long delay = Objects.requireNonNullElse(delayMs, 0L);
    if (delay < 0 || delay > MessageFields.MAX_DELAY_MS) {
      throw HttpProblemException.invalid(
          "'delayMs' must be 0 to " + MessageFields.MAX_DELAY_MS + ", not " + delay,
          JsonRequests.HINT);
    }
    List<String> allKeys = Objects.requireNonNullElse(keys, List.of());
    if (allKeys.stream().anyMatch(Objects::isNull)) {
      throw JsonRequests.malformed("The member 'keys' contains null", JsonRequests.HINT);
    }
    PlainMessage message =
        new PlainMessage(
            JsonRequests.required("topic", topic),
            MessageFields.body(text("body", body), Optional.ofNullable(bodyBase64)),
            MessageFields.tag(text("tag", tag), text("tags", tags)),
            JsonRequests.required("keys", allKeys),
            "",
            MessageFields.deliverAtMs(deliveryTime(), delay, nowMs),
            Map.of(),
            MessageFields.priority(priority));
    JsonRequests.requireUnicode("properties", properties);
    PlainMessage whole = UserPropertiesMapper.applyTo(message, properties);
    return text("orderingKey", orderingKey)
        .filter(it -> !it.isEmpty())
        .map(whole::withOrderingKey)
        .orElse(whole);
  }

  private static Optional<String> text(String name, @Nullable String value) {
    JsonRequests.requireUnicode(name, value);
    return Optional.ofNullable(value);
  }

  /**
   * Returns the delivery time as text. An empty string counts as absent, and a negative number
   * means immediate delivery.
   */
  private Optional<String> deliveryTime() {
    String text = String.valueOf(deliverAt).strip();
    return text.isEmpty() || text.equals("null")
        ? Optional.empty()
        : Optional.of(text.replaceFirst("^(-\\d+$|\\+(?=\\d+$))", "0"));
  }
}
