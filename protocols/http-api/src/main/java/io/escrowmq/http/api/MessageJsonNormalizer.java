package io.escrowmq.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;

/**
 * Rewrites the JSON that describes messages so that bodies and property values are strings. Each
 * string has exactly the text of the value in the request: parsing and serializing the value would
 * change numbers such as {@code 19.90}, and with them a signature over the body. Not thread-safe.
 */
public final class MessageJsonNormalizer {

  /**
   * The parser factory. It needs no limit on the number of tokens, because this class skips tokens
   * without keeping them in memory.
   */
  private static final JsonFactory FACTORY = new JsonFactory();

  private static final Set<String> JSON_LINES =
      Set.of(
          "application/x-ndjson",
          "application/ndjson",
          "application/jsonl",
          "application/jsonlines",
          "application/x-jsonlines");

  private final byte[] json;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  /** The offset up to which the input has been copied or replaced. */
  private int copied;

  private MessageJsonNormalizer(ByteBuffer utf8) {
    this.json = new byte[utf8.remaining()];
    utf8.duplicate().get(json);
  }

  /**
   * Normalizes one message. Invalid JSON is returned unchanged, for the caller's parser to refuse.
   *
   * @param utf8 the request body, from {@link JsonEncoding#toUtf8}
   */
  public static byte[] single(ByteBuffer utf8) {
    MessageJsonNormalizer normalizer = new MessageJsonNormalizer(utf8);
    try (JsonParser parser = JsonEncoding.open(FACTORY, normalizer.json)) {
      if (parser.nextToken() == JsonToken.START_OBJECT) {
        normalizer.message(parser);
      }
      return normalizer.result();
    } catch (JacksonException e) {
      return normalizer.json;
    }
  }

  /**
   * Normalizes one message, an array of messages, or JSON lines, which become an array. Several
   * lines are recognized under any content type.
   *
   * @param utf8 the request body, from {@link JsonEncoding#toUtf8}
   * @throws HttpProblemException if the body is not valid JSON
   */
  public static byte[] batch(ByteBuffer utf8, ContentType type) {
    MessageJsonNormalizer normalizer = new MessageJsonNormalizer(utf8);
    try (JsonParser parser = JsonEncoding.open(FACTORY, normalizer.json)) {
      if (parser.nextToken() == JsonToken.START_ARRAY) {
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          normalizer.message(parser);
        }
        return normalizer.result();
      }
      int lines = normalizer.lines(parser);
      byte[] values = normalizer.result();
      return lines > 1 || JSON_LINES.contains(type.mediaType()) ? inArray(values) : values;
    } catch (JacksonException e) {
      TokenStreamLocation location = e.getLocation();
      String where =
          location == null || location.getLineNr() < 1 ? "" : " in line " + location.getLineNr();
      throw JsonRequests.malformed(
          "The body is not valid JSON" + where + ": " + JsonRequests.reasonOf(e),
          JsonRequests.HINT);
    }
  }

  /** Puts commas between the top-level values, and returns their number. */
  private int lines(JsonParser parser) {
    int count = 0;
    int lastLine = 0;
    for (; parser.currentToken() != null; parser.nextToken()) {
      if (parser.currentTokenLocation().getLineNr() == lastLine) {
        throw JsonRequests.malformed(
            "The body is not valid JSON: line " + lastLine + " has a second value",
            "Put several messages into an array, or each on a line of its own.");
      }
      if (count > 0) {
        copyUpTo(offset(parser));
        out.write(',');
      }
      message(parser);
      lastLine = parser.currentTokenLocation().getLineNr();
      count++;
    }
    return count;
  }

  private static byte[] inArray(byte[] values) {
    return ByteBuffer.allocate(values.length + 2)
        .put((byte) '[')
        .put(values)
        .put((byte) ']')
        .array();
  }

  /** Reads the value at the current token, up to its last token. */
  private void message(JsonParser parser) {
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      parser.skipChildren();
      return;
    }
    for (String name = parser.nextName(); name != null; name = parser.nextName()) {
      JsonToken value = parser.nextToken();
      if (name.equals("body") && value != JsonToken.VALUE_STRING && value != JsonToken.VALUE_NULL) {
        quote(parser);
      } else if (name.equals("properties") && value == JsonToken.START_OBJECT) {
        properties(parser);
      } else if (name.equals("deliverAt") && value == JsonToken.VALUE_NUMBER_FLOAT) {
        // A fractional time becomes a string, so that the time parser rejects it with an error that
        // lists the valid formats.
        quote(parser);
      } else {
        parser.skipChildren();
      }
    }
  }

  private void properties(JsonParser parser) {
    while (parser.nextName() != null) {
      JsonToken value = parser.nextToken();
      if (value.isNumeric() || value.isBoolean()) {
        quote(parser);
      } else {
        parser.skipChildren();
      }
    }
  }

  /** Replaces the value at the current token with a string that has the value's text. */
  private void quote(JsonParser parser) {
    int start = offset(parser);
    int end =
        parser.currentToken().isStructStart()
            ? offset(parser.skipChildren()) + 1
            : start + parser.getStringLength();
    copyUpTo(start);
    String text = JsonEncoding.decode(ByteBuffer.wrap(json, start, end - start), UTF_8);
    out.writeBytes(JsonRequests.MAPPER.writeValueAsBytes(text));
    copied = end;
  }

  private static int offset(JsonParser parser) {
    return (int) parser.currentTokenLocation().getByteOffset();
  }

  private void copyUpTo(int end) {
    out.write(json, copied, end - copied);
    copied = end;
  }

  private byte[] result() {
    if (copied == 0) {
      return json;
    }
    copyUpTo(json.length);
    return out.toByteArray();
  }
}
