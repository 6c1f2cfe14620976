package io.escrowmq.storage.jdbc.rows;

import io.escrowmq.codec.JsonStrings;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Map;
import tools.jackson.core.JsonToken;

/**
 * Message properties as one JSON object with text values, in the order of the message. Control
 * characters are escaped, so that every database takes the text.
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

  /** The properties of a text that {@link #write} can have written; any other is refused. */
  public static Map<String, String> read(String json) {
    return MessageProperties.parse(toText(json));
  }

  /** The same in the text form of messages, without a map in between. */
  static String toText(String json) {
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
