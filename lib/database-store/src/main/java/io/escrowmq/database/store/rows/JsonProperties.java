package io.escrowmq.database.store.rows;

import io.escrowmq.spi.storage.MessageProperties;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/**
 * Parses message properties from JSON as applications and databases write it: one flat object whose
 * values are strings, numbers or booleans. Null values are omitted.
 */
public final class JsonProperties {

  /**
   * Accepts sloppy escapes and number formats, because applications build the JSON by hand in SQL.
   */
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS)
          .enable(JsonReadFeature.ALLOW_BACKSLASH_ESCAPING_ANY_CHARACTER)
          .enable(JsonReadFeature.ALLOW_LEADING_ZEROS_FOR_NUMBERS)
          .enable(JsonReadFeature.ALLOW_LEADING_DECIMAL_POINT_FOR_NUMBERS)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNameLength(Integer.MAX_VALUE)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .build())
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .build();

  private JsonProperties() {}

  /**
   * Returns the properties in their original order. Throws {@link IllegalArgumentException} if they
   * are invalid.
   */
  public static Map<String, String> read(String json) {
    Map<String, String> properties = new LinkedHashMap<>();
    forEach(
        json,
        (name, value) -> {
          if (!value.currentToken().isScalarValue()) {
            throw new IllegalArgumentException(
                "the property " + name + " is not a text or a number");
          }
          if (!value.hasToken(JsonToken.VALUE_NULL)) {
            properties.put(plain(name), plain(value.getString()));
          }
        });
    return properties;
  }

  /** Calls the action with each member's name and the parser, positioned at the member's value. */
  static void forEach(String json, BiConsumer<String, JsonParser> action) {
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), json)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new IllegalArgumentException("the properties are not a JSON object");
      }
      while (parser.nextValue() != JsonToken.END_OBJECT) {
        action.accept(parser.currentName(), parser);
      }
    } catch (JacksonException e) {
      throw new IllegalArgumentException(
          "the properties are not valid JSON: " + e.getOriginalMessage(), e);
    }
  }

  /** Returns the text, or throws if it contains a separator of properties. */
  public static String plain(String text) {
    if (text.indexOf(MessageProperties.NAME_END) >= 0
        || text.indexOf(MessageProperties.VALUE_END) >= 0) {
      throw new IllegalArgumentException(
          "a property contains a reserved separator character (U+0001 or U+0002)");
    }
    return text;
  }
}
