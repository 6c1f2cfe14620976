package io.escrowmq.light.internal;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/**
 * A JSON value in the routes and headers that servers send. Missing values read as empty.
 *
 * @param text the text of a string, number or boolean
 * @param members the members of an object
 * @param items the elements of an array; for an object whose keys are objects, those keys, each
 *     with its value as the text
 */
public record JsonElement(String text, Map<String, JsonElement> members, List<JsonElement> items) {

  private static final JsonElement MISSING = new JsonElement("", Map.of(), List.of());
  private static final int MAX_DEPTH = 32;

  /** Has no limits of its own, because a payload is limited by the application's mapper. */
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .enable(JsonReadFeature.ALLOW_UNQUOTED_PROPERTY_NAMES)
          .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS)
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(Integer.MAX_VALUE)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .maxStringLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private static final String STRING = "\"(?:[^\"\\\\]++|\\\\.)*+\"";

  /** A string, or an object that is used as a key. No JSON library reads such keys. */
  private static final Pattern STRING_OR_OBJECT_KEY =
      Pattern.compile(STRING + "|\\{(?:[^{}\"]++|" + STRING + ")*+}(?=\\s*+:)");

  private static final Pattern END_OF_OBJECT_KEY = Pattern.compile("}\\s*+:");

  /** Begins the name that stands for an object key. */
  private static final String OBJECT_KEY = "\0";

  /**
   * Parses JSON. Keys need no quotes, because Apache RocketMQ writes numbers and objects as keys.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static JsonElement parse(String text) {
    return readWhole(quoteObjectKeys(text), parser -> element(parser, 0));
  }

  private static String quoteObjectKeys(String text) {
    if (!END_OF_OBJECT_KEY.matcher(text).find()) {
      return text;
    }
    return STRING_OR_OBJECT_KEY
        .matcher(text)
        .replaceAll(it ->
            Matcher.quoteReplacement(
                it.group().startsWith("{") ? quote(OBJECT_KEY + it.group()) : it.group()));
  }

  private static JsonElement element(JsonParser parser, int depth) {
    if (depth > MAX_DEPTH) {
      throw malformed(parser.currentLocation(), null);
    }
    List<JsonElement> items = new ArrayList<>();
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        Map<String, JsonElement> members = new LinkedHashMap<>();
        for (String name = parser.nextName(); name != null; name = parser.nextName()) {
          parser.nextToken();
          JsonElement value = element(parser, depth + 1);
          if (name.startsWith(OBJECT_KEY)) {
            JsonElement key = readWhole(name.substring(1), it -> element(it, depth + 1));
            items.add(new JsonElement(value.text(), key.members(), List.of()));
          } else {
            members.put(name, value);
          }
        }
        yield new JsonElement("", members, items);
      }
      case START_ARRAY -> {
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          items.add(element(parser, depth + 1));
        }
        yield new JsonElement("", Map.of(), items);
      }
      case VALUE_NULL -> MISSING;
      default -> new JsonElement(parser.getString(), Map.of(), List.of());
    };
  }

  /**
   * Splits an object into its members. Each value keeps its source text and may have any depth.
   *
   * @throws IllegalArgumentException if the text is not a JSON object
   */
  public static Map<String, String> rawMembers(String text) {
    return rawMembers(text, name -> {});
  }

  /** Like {@link #rawMembers(String)}, and reports each name that has several different values. */
  public static Map<String, String> rawMembers(String text, Consumer<String> onConflict) {
    return readWhole(
        text,
        parser -> {
          require(parser, JsonToken.START_OBJECT);
          Map<String, String> members = new LinkedHashMap<>();
          for (String name = parser.nextName(); name != null; name = parser.nextName()) {
            parser.nextToken();
            String value = sourceOf(parser, text);
            String earlier = members.put(name, value);
            if (earlier != null && !earlier.equals(value)) {
              onConflict.accept(name);
            }
          }
          return members;
        });
  }

  /**
   * Splits an array into its items. Each item keeps its source text and may have any depth.
   *
   * @throws IllegalArgumentException if the text is not a JSON array
   */
  public static List<String> rawItems(String text) {
    return readWhole(
        text,
        parser -> {
          require(parser, JsonToken.START_ARRAY);
          List<String> items = new ArrayList<>();
          while (parser.nextToken() != JsonToken.END_ARRAY) {
            items.add(sourceOf(parser, text));
          }
          return items;
        });
  }

  /** Encodes a text as a JSON string. */
  public static String quote(String text) {
    StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next < ' ') {
        quoted.append("\\u").append(HexFormat.of().toHexDigits(next));
      } else {
        quoted.append(next == '"' || next == '\\' ? "\\" : "").append(next);
      }
    }
    return quoted.append('"').toString();
  }

  public JsonElement get(String name) {
    return members.getOrDefault(name, MISSING);
  }

  /**
   * Returns the value as an integer, or 0 if the value is missing. Throws {@link
   * IllegalArgumentException} for any other text.
   */
  public int number() {
    return text.isEmpty() ? 0 : Integer.parseInt(text);
  }

  /**
   * Applies the reader to the first token, and requires that the reader consumes the whole text.
   */
  private static <T> T readWhole(String text, Function<JsonParser, T> reader) {
    try (JsonParser parser = parserOf(text)) {
      if (parser.nextToken() == null) {
        throw malformed(parser.currentLocation(), null);
      }
      T result = reader.apply(parser);
      parser.nextToken();
      require(parser, null);
      return result;
    } catch (JacksonException e) {
      throw malformed(e.getLocation(), e);
    }
  }

  private static JsonParser parserOf(String text) {
    return JSON.createParser(ObjectReadContext.empty(), text.toCharArray());
  }

  private static String sourceOf(JsonParser parser, String text) {
    int start = (int) parser.currentTokenLocation().getCharOffset();
    return text.substring(start, skipValue(parser));
  }

  /** Returns the offset after the current value. */
  private static int skipValue(JsonParser parser) {
    parser.skipChildren().finishToken();
    return (int) parser.currentLocation().getCharOffset();
  }

  private static void require(JsonParser parser, @Nullable JsonToken token) {
    if (parser.currentToken() != token) {
      throw malformed(parser.currentTokenLocation(), null);
    }
  }

  private static IllegalArgumentException malformed(
      @Nullable TokenStreamLocation at, @Nullable JacksonException cause) {
    return new IllegalArgumentException(
        "malformed JSON" + (at == null ? "" : " at character " + at.getCharOffset()), cause);
  }
}
