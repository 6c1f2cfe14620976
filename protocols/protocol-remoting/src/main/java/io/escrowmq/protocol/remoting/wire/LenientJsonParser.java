package io.escrowmq.protocol.remoting.wire;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/**
 * Parses the JSON of all client versions. The parser is lenient about quoting, because old encoders
 * wrote unquoted and single-quoted names. It is strict about size: depth, number length and name
 * length are bounded. Type hints are ignored, so input cannot cause a class to be instantiated.
 */
public final class LenientJsonParser {
  private static final int MAX_DEPTH = 32;

  /**
   * The maximum number of members and elements in one document. Each takes many times more memory
   * than its shortest encoding.
   */
  private static final int MAX_VALUES = 100_000;

  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .enable(JsonReadFeature.ALLOW_UNQUOTED_PROPERTY_NAMES)
          .enable(JsonReadFeature.ALLOW_SINGLE_QUOTES)
          .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS)
          .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxNumberLength(24)
                  .maxNameLength(1024)
                  .maxStringLength(FrameLimits.DEFAULT.maxJsonBodyBytes())
                  .build())
          .build();

  private static final JsonObject.ErrorFactory ERRORS =
      (_, message) -> new ProtocolException(Fault.BAD_BODY, message);

  /** The empty object, for requests without a JSON body. */
  public static final JsonObject NONE = JsonObject.lenient("the body", Map.of(), ERRORS);

  private LenientJsonParser() {}

  static JsonParser parser(byte[] utf8) {
    return FACTORY.createParser(ObjectReadContext.empty(), utf8);
  }

  static JsonParser parser(InputStream utf8) {
    return FACTORY.createParser(ObjectReadContext.empty(), utf8);
  }

  /**
   * Parses a body whose root is an object into maps, lists, strings, longs and booleans. Null
   * members are omitted.
   *
   * @throws ProtocolException if the input is not a JSON object; {@code what} names the input in
   *     the message
   */
  public static JsonObject object(byte[] utf8, String what) {
    try (JsonParser parser = parser(utf8)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new ProtocolException(Fault.BAD_BODY, what + " is not a JSON object");
      }
      return JsonObject.lenient(what, new Values(parser).members(), ERRORS);
    } catch (JacksonException e) {
      throw new ProtocolException(
          Fault.BAD_BODY, what + " is not valid JSON" + errorLocation(e), e);
    }
  }

  /**
   * Describes the location of a parse error. The parser's own message is not used, because it would
   * quote the input.
   */
  static String errorLocation(JacksonException e) {
    TokenStreamLocation location = e.getLocation();
    return location == null ? "" : " near byte " + location.getByteOffset();
  }

  /** Builds the values of one document. */
  private static final class Values {
    private final JsonParser parser;
    private int built;

    Values(JsonParser parser) {
      this.parser = parser;
    }

    Map<String, Object> members() {
      Map<String, Object> members = new LinkedHashMap<>();
      for (String name = parser.nextName(); name != null; name = parser.nextName()) {
        parser.nextToken();
        Object value = value();
        if (value != null) {
          members.put(name, value);
        }
      }
      return members;
    }

    private List<Object> elements() {
      List<Object> elements = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        Object value = value();
        if (value != null) {
          elements.add(value);
        }
      }
      return elements;
    }

    private @Nullable Object value() {
      built++;
      if (built > MAX_VALUES) {
        throw new ProtocolException(
            Fault.BAD_BODY,
            "the JSON text has more than " + MAX_VALUES + " values; send a smaller request");
      }
      JsonToken token = parser.currentToken();
      return switch (token) {
        case START_OBJECT -> members();
        case START_ARRAY -> elements();
        case VALUE_STRING -> parser.getString();
        case VALUE_NUMBER_INT -> parser.getLongValue();
        case VALUE_NUMBER_FLOAT -> (long) parser.getDoubleValue();
        case VALUE_TRUE -> true;
        case VALUE_FALSE -> false;
        case VALUE_NULL -> null;
        case NOT_AVAILABLE, END_OBJECT, END_ARRAY, PROPERTY_NAME, VALUE_EMBEDDED_OBJECT ->
            throw new ProtocolException(Fault.BAD_BODY, "the JSON text ends too early");
      };
    }
  }
}
