package io.escrowmq.http.api;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Applies the user properties of a request to a message. Stateless. */
public final class UserPropertiesMapper {

  private UserPropertiesMapper() {}

  /**
   * Returns the message with the given properties, if any. The properties may include the ordering
   * key.
   */
  public static PlainMessage applyTo(
      PlainMessage message, @Nullable Map<String, @Nullable String> named) {
    if (named == null) {
      return message;
    }
    Map<String, String> own = new TreeMap<>();
    named.forEach((name, value) -> {
      if (value == null) {
        throw HttpProblemException.invalid(
            "The property '" + name + "' has no value", "Give it a string value, or omit it.");
      }
      own.put(name, value);
    });
    String orderingKey = own.remove(PropertyNames.ORDERING_KEY);
    PlainMessage with = message.withProperties(own);
    return orderingKey == null ? with : with.withOrderingKey(orderingKey);
  }
}
