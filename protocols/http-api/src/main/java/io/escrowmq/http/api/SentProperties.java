package io.escrowmq.http.api;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The application's properties as requests name them. Stateless. */
public final class SentProperties {

  private SentProperties() {}

  /** The message with these properties, if any; the ordering key may be one of them. */
  public static PlainMessage in(
      PlainMessage message, @Nullable Map<String, @Nullable String> named) {
    if (named == null) {
      return message;
    }
    Map<String, String> own = new TreeMap<>();
    named.forEach((name, value) -> {
      if (value == null) {
        throw HttpProblemException.invalid(
            "The property '" + name + "' has no value", "Give it a text, or leave it out.");
      }
      own.put(name, value);
    });
    String orderingKey = own.remove(PropertyNames.ORDERING_KEY);
    PlainMessage with = message.withProperties(own);
    return orderingKey == null ? with : with.withOrderingKey(orderingKey);
  }
}
