package io.escrowmq.database.store.rows;

import io.escrowmq.codec.JsonStrings;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Map;
import tools.jackson.core.JsonToken;

/**
 * Encodes message properties as one JSON object with string values, in the message's order. Control
 * characters are escaped, so that every database accepts the text.
 */
public final class PropertiesJson {

  private PropertiesJson() {}

  public static String write(Map<String, String> properties) {
    StringBuilder json = new StringBuilder(2 + properties.size() * 32);
    json.append('{');
    properties.forEach((name, value) -> {
      if (json.length() > 1) {
        json.append(',');
      }
      JsonStrings.quote(json, name);
      json.append(':');
      JsonStrings.quote(json, value);
    });
    return json.append('}').toString();
  }

  /** Parses text in the form that {@link #write} produces, and rejects any other. */
  public static Map<String, String> read(String json) {
    return MessageProperties.parse(toText(json));
  }

  /** Converts the JSON to the text form of message properties, without an intermediate map. */
  public static String toText(String json) {
    StringBuilder text = new StringBuilder(json.length());
    try {
      JsonProperties.forEach(
          json,
          (name, value) -> {
            if (!value.hasToken(JsonToken.VALUE_STRING)) {
              throw new IllegalArgumentException("the property " + name + " is not a string");
            }
            text.append(name).append(MessageProperties.NAME_END);
            text.append(value.getString()).append(MessageProperties.VALUE_END);
          });
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(e.getMessage() + ": " + json, e);
    }
    return text.toString();
  }
}
