package io.escrowmq.device.topics.messages;

import io.escrowmq.spi.storage.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a message other than path and payload (source: OASIS MQTT 5.0, section
 * 3.3.2.3).
 *
 * @param expirySeconds the message expiry interval; {@link #NO_EXPIRY} for no limit
 * @param text whether the sender declares the payload to be UTF-8
 * @param properties the user properties, in order; names may repeat
 */
public record PublishProperties(
    long expirySeconds,
    boolean text,
    @Nullable String contentType,
    @Nullable String responseTopic,
    @Nullable Bytes correlation,
    List<Property> properties) {

  /** The expiry value of a message that never expires. */
  public static final long NO_EXPIRY = -1;

  /** No properties. */
  public static final PublishProperties NONE =
      new PublishProperties(NO_EXPIRY, false, null, null, null, List.of());

  public PublishProperties {
    properties = List.copyOf(properties);
  }

  /** A user property. */
  public record Property(String name, String value) {}

  /** Returns a copy with the given user properties. */
  public PublishProperties with(List<Property> changed) {
    return new PublishProperties(
        expirySeconds, text, contentType, responseTopic, correlation, changed);
  }

  int sizeBytes() {
    int size = correlation == null ? 0 : correlation.size();
    size += contentType == null ? 0 : contentType.length();
    size += responseTopic == null ? 0 : responseTopic.length();
    for (Property property : properties) {
      size += property.name().length() + property.value().length();
    }
    return size;
  }
}
