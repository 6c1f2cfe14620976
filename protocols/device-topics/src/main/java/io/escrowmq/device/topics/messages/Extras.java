package io.escrowmq.device.topics.messages;

import io.escrowmq.spi.storage.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a message has beside its path and payload (source: OASIS MQTT 5.0, section 3.3.2.3).
 *
 * @param expirySeconds for how long it is worth delivering; {@link #FOR_EVER} for no limit
 * @param text whether its sender says that the payload is UTF-8
 * @param properties the application's own, in their order; names may repeat
 */
public record Extras(
    long expirySeconds,
    boolean text,
    @Nullable String contentType,
    @Nullable String responseTopic,
    @Nullable Bytes correlation,
    List<Property> properties) {

  /** The expiry of a message that has none. */
  public static final long FOR_EVER = -1;

  /** Nothing of it. */
  public static final Extras NONE = new Extras(FOR_EVER, false, null, null, null, List.of());

  public Extras {
    properties = List.copyOf(properties);
  }

  /** A name and a value. */
  public record Property(String name, String value) {}

  /** The same with other properties. */
  public Extras with(List<Property> changed) {
    return new Extras(expirySeconds, text, contentType, responseTopic, correlation, changed);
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
