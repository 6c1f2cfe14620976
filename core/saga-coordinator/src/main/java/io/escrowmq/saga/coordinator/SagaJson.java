package io.escrowmq.saga.coordinator;

import io.escrowmq.json.reader.JsonObject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.io.JsonStringEncoder;
import tools.jackson.core.json.JsonFactory;

/**
 * Parses and writes the JSON of saga messages. Payloads stay the text that the application wrote,
 * so that no number is rounded. Invalid input causes an {@link IllegalArgumentException}.
 */
final class SagaJson {

  /**
   * The names of the JSON members that hold payloads. Their values are returned as unparsed JSON
   * text.
   */
  private static final Set<String> PAYLOADS = Set.of("input", "command", "done");

  private static final int MAX_NESTING_DEPTH = 200;
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder().maxNestingDepth(MAX_NESTING_DEPTH).build())
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .build();

  private SagaJson() {}

  /** Parses an object. Its payloads and the elements of {@code steps} are read as strings. */
  static JsonObject object(String subject, String json) {
    char[] source = json.toCharArray();
    return JsonObject.strict(
        subject,
        read(subject, source, parser -> members(subject, parser, source)),
        (_, message) -> new IllegalArgumentException(message));
  }

  private static Map<String, Object> members(String subject, JsonParser parser, char[] source) {
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw new IllegalArgumentException(subject + " is not a JSON object");
    }
    Map<String, Object> members = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      parser.nextToken();
      if (members.put(name, value(name, parser, source)) != null) {
        String shown = quote(name.substring(0, Math.min(name.length(), 40)));
        throw new IllegalArgumentException(subject + " has " + shown + " twice");
      }
    }
    return members;
  }

  /**
   * Reads a member's value. For a value of an unsupported type, including null, returns the {@code
   * JsonToken}, so that the later typed access rejects the member.
   */
  private static Object value(String name, JsonParser parser, char[] source) {
    JsonToken token = parser.currentToken();
    if (PAYLOADS.contains(name)) {
      return raw(parser, source);
    }
    if (name.equals("steps") && token == JsonToken.START_ARRAY) {
      List<String> steps = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        steps.add(raw(parser, source));
      }
      return steps;
    }
    parser.skipChildren();
    return switch (token) {
      case VALUE_STRING -> name.equals("steps") ? token : parser.getString();
      case VALUE_NUMBER_INT -> parser.getNumberValue();
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      default -> token;
    };
  }

  /** Parses one value of any kind, and returns it without surrounding whitespace. */
  static String single(String subject, String json) {
    char[] source = json.toCharArray();
    return read(subject, source, parser -> raw(parser, source).strip());
  }

  private static <T> T read(String subject, char[] source, Function<JsonParser, T> reader) {
    try (JsonParser parser =
        JSON.createParser(ObjectReadContext.empty(), source, 0, source.length)) {
      if (parser.nextToken() == null) {
        throw new IllegalArgumentException(subject + " is empty");
      }
      T value = reader.apply(parser);
      if (parser.nextToken() != null) {
        throw new IllegalArgumentException(subject + " has more content after the end of its JSON");
      }
      return value;
    } catch (JacksonException e) {
      throw new IllegalArgumentException(
          subject + " is not valid JSON: " + e.getOriginalMessage(), e);
    }
  }

  private static String raw(JsonParser parser, char[] source) {
    int from = (int) parser.currentTokenLocation().getCharOffset();
    parser.finishToken();
    parser.skipChildren();
    int to = (int) parser.currentLocation().getCharOffset();
    return new String(source, from, to - from);
  }

  /** Encodes a text as a JSON string. */
  static String quote(String text) {
    StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
    JsonStringEncoder.getInstance().quoteAsString(text, quoted);
    return quoted.append('"').toString();
  }
}
