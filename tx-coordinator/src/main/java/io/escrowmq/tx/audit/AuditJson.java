package io.escrowmq.tx.audit;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;

/**
 * Parses the JSON of audit records: objects, arrays, strings, integers, booleans (as strings) and
 * null (as an empty string). Thread-safe.
 */
public final class AuditJson {

  private static final int MAX_DEPTH = 9;
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .build();

  private AuditJson() {}

  /**
   * Returns the fields of the object.
   *
   * @throws IllegalArgumentException if the text is not exactly one JSON object
   */
  public static Map<String, Object> read(String text) {
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), text)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new StreamReadException(parser, "expected an object");
      }
      Map<String, Object> fields = object(parser);
      if (parser.nextToken() != null) {
        throw new StreamReadException(parser, "expected the end of the input");
      }
      return fields;
    } catch (JacksonException e) {
      throw new IllegalArgumentException(
          "not an audit record: " + e.getOriginalMessage() + " in " + text, e);
    }
  }

  private static Map<String, Object> object(JsonParser parser) {
    Map<String, Object> fields = new LinkedHashMap<>();
    while (parser.nextValue() != JsonToken.END_OBJECT) {
      fields.put(parser.currentName(), value(parser));
    }
    return fields;
  }

  private static Object value(JsonParser parser) {
    return switch (parser.currentToken()) {
      case START_OBJECT -> object(parser);
      case START_ARRAY -> {
        List<Object> values = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          values.add(value(parser));
        }
        yield values;
      }
      case VALUE_STRING, VALUE_TRUE, VALUE_FALSE -> parser.getString();
      case VALUE_NUMBER_INT -> parser.getLongValue();
      case VALUE_NULL -> "";
      default -> throw new StreamReadException(parser, "expected a whole number");
    };
  }
}
