package io.escrowmq.saga.coordinator;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.io.JsonStringEncoder;
import tools.jackson.core.json.JsonFactory;

/**
 * An object of JSON whose members are taken one by one. Values stay the text that they were: no
 * number is rounded. For one thread.
 */
final class JsonObject {
  private static final int DEEPEST = 200;
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(DEEPEST).build())
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .build();

  private final String what;
  private final Map<String, Value> members = new LinkedHashMap<>();

  /** As it is written, and what it says if it is a string. */
  private record Value(JsonToken kind, String raw, String text) {}

  /**
   * Reads it.
   *
   * @param what it is, for people
   * @throws IllegalArgumentException as all methods here do
   */
  JsonObject(String what, String json) {
    this.what = what;
    char[] source = json.toCharArray();
    boolean _ =
        read(
            what,
            source,
            parser -> {
              if (parser.currentToken() != JsonToken.START_OBJECT) {
                throw new IllegalArgumentException(what + " is no object of JSON");
              }
              while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
                String name = parser.currentName();
                parser.nextToken();
                if (members.put(name, value(parser, source)) != null) {
                  throw new IllegalArgumentException(what + " has " + shown(name) + " twice");
                }
              }
              return true;
            });
  }

  /** One value of any kind, without blanks around it. */
  static String single(String what, String json) {
    char[] source = json.toCharArray();
    return read(what, source, parser -> value(parser, source).raw().strip());
  }

  private static <T> T read(String what, char[] source, Function<JsonParser, T> reader) {
    try (JsonParser parser =
        JSON.createParser(ObjectReadContext.empty(), source, 0, source.length)) {
      if (parser.nextToken() == null) {
        throw new IllegalArgumentException(what + " is empty");
      }
      T value = reader.apply(parser);
      if (parser.nextToken() != null) {
        throw new IllegalArgumentException(what + " goes on after its JSON has ended");
      }
      return value;
    } catch (JacksonException e) {
      throw new IllegalArgumentException(what + " is no JSON: " + e.getOriginalMessage(), e);
    }
  }

  private static Value value(JsonParser parser, char[] source) {
    JsonToken kind = parser.currentToken();
    int from = (int) parser.currentTokenLocation().getCharOffset();
    String text = kind == JsonToken.VALUE_STRING ? parser.getString() : "";
    parser.skipChildren();
    int to = (int) parser.currentLocation().getCharOffset();
    return new Value(kind, new String(source, from, to - from), text);
  }

  boolean has(String name) {
    return members.containsKey(name);
  }

  /** As it was written. */
  Optional<String> raw(String name) {
    return Optional.ofNullable(members.remove(name)).map(Value::raw);
  }

  String text(String name) {
    return take(name, "a text", JsonToken.VALUE_STRING).orElseThrow(() -> missing(name)).text();
  }

  boolean flag(String name) {
    return take(name, "true or false", JsonToken.VALUE_TRUE, JsonToken.VALUE_FALSE)
        .filter(it -> it.kind() == JsonToken.VALUE_TRUE)
        .isPresent();
  }

  /** Within the bounds; the usual one if it is missing. */
  long number(String name, long usual, long least, long most) {
    BigInteger number =
        take(name, "a whole number", JsonToken.VALUE_NUMBER_INT)
            .map(it -> new BigInteger(it.raw()))
            .orElse(BigInteger.valueOf(usual));
    if (number.compareTo(BigInteger.valueOf(least)) < 0
        || number.compareTo(BigInteger.valueOf(most)) > 0) {
      throw new IllegalArgumentException(
          "\"%s\" of %s is %s to %s".formatted(name, what, least, most));
    }
    return number.longValue();
  }

  /** The items of an array as they were written. */
  List<String> items(String name, int most) {
    char[] source =
        take(name, "an array", JsonToken.START_ARRAY)
            .orElseThrow(() -> missing(name))
            .raw()
            .toCharArray();
    return read(
        what,
        source,
        parser -> {
          List<String> items = new ArrayList<>();
          while (parser.nextToken() != JsonToken.END_ARRAY) {
            if (items.size() == most) {
              throw new IllegalArgumentException(what + " has more than " + most + " " + name);
            }
            items.add(value(parser, source).raw());
          }
          return items;
        });
  }

  /** A member that nobody took may be a misspelt "pivot". */
  void requireAllTaken() {
    if (!members.isEmpty()) {
      throw new IllegalArgumentException(
          what
              + " has "
              + shown(members.keySet().iterator().next())
              + ", which means nothing there");
    }
  }

  private Optional<Value> take(String name, String wanted, JsonToken... kinds) {
    Value value = members.remove(name);
    if (value != null && !List.of(kinds).contains(value.kind())) {
      throw new IllegalArgumentException("\"" + name + "\" of " + what + " has to be " + wanted);
    }
    return Optional.ofNullable(value);
  }

  private IllegalArgumentException missing(String name) {
    return new IllegalArgumentException(what + " has no \"" + name + "\"");
  }

  private static String shown(String name) {
    return quote(name.substring(0, Math.min(name.length(), 40)));
  }

  /** A text as a string of JSON. */
  static String quote(String text) {
    StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
    JsonStringEncoder.getInstance().quoteAsString(text, quoted);
    return quoted.append('"').toString();
  }
}
