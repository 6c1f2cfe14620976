package io.escrowmq.http.api;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_32BE;
import static java.nio.charset.StandardCharsets.UTF_32LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/** Converts JSON in any charset to UTF-8 without a byte-order mark. Stateless. */
public final class JsonEncoding {

  /**
   * The Unicode charsets in the order of detection. UTF-32 comes first, because its byte-order
   * marks and first bytes can begin like those of UTF-16.
   */
  private static final List<Charset> UNICODE =
      List.of(UTF_32BE, UTF_32LE, UTF_16BE, UTF_16LE, UTF_8);

  /** The characters with which a request's JSON can begin. */
  private static final List<String> BEGINNINGS = List.of("{", "[", " ", "\t", "\r", "\n");

  private static final String MARK = "\uFEFF";

  private JsonEncoding() {}

  /**
   * Returns the body as UTF-8. A byte-order mark takes precedence over the declared charset, and
   * UTF-16 and UTF-32 are also recognized by their zero bytes. A body in UTF-8 is neither copied
   * nor validated.
   *
   * @throws HttpProblemException if the charset is unknown, or the body is not valid in the charset
   */
  public static ByteBuffer toUtf8(ByteBuffer body, ContentType type) {
    for (Charset charset : UNICODE) {
      byte[] mark = MARK.getBytes(charset);
      if (startsWith(body, mark)) {
        return converted(body.duplicate().position(body.position() + mark.length), charset);
      }
    }
    return converted(body, wideCharset(body).orElseGet(() -> declared(type)));
  }

  private static Optional<Charset> wideCharset(ByteBuffer body) {
    int start = body.position();
    if (body.remaining() < 2 || (body.get(start) != 0 && body.get(start + 1) != 0)) {
      return Optional.empty();
    }
    return UNICODE.stream()
        .filter(
            charset -> BEGINNINGS.stream().anyMatch(it -> startsWith(body, it.getBytes(charset))))
        .findFirst();
  }

  private static Charset declared(ContentType type) {
    if (type.charsetName().isEmpty()) {
      return UTF_8;
    }
    return type.charset()
        .orElseThrow(() ->
            new HttpProblemException(
                415,
                "CHARSET_NOT_SUPPORTED",
                "The Content-Type declares the unknown charset " + type.charsetName().orElse(""),
                "Send the body as UTF-8."));
  }

  private static boolean startsWith(ByteBuffer body, byte[] prefix) {
    return body.remaining() >= prefix.length
        && body.slice(body.position(), prefix.length).equals(ByteBuffer.wrap(prefix));
  }

  private static ByteBuffer converted(ByteBuffer body, Charset charset) {
    return charset.equals(UTF_8) ? body : ByteBuffer.wrap(decode(body, charset).getBytes(UTF_8));
  }

  /**
   * Opens a parser whose locations are offsets in the array.
   *
   * @param utf8 the result of {@link #toUtf8}
   * @throws HttpProblemException if the bytes cannot be the start of JSON in UTF-8
   */
  public static JsonParser open(JsonFactory factory, byte[] utf8) {
    if (utf8.length > 1 && (utf8[0] <= 0 || utf8[1] == 0)) {
      // With these first bytes, the parser could detect another charset or skip a second byte-order
      // mark, and its locations would no longer be offsets in the array.
      throw JsonRequests.malformed("The request body is not valid JSON", JsonRequests.HINT);
    }
    return factory.createParser(ObjectReadContext.empty(), utf8);
  }

  /** Decodes bytes. Rejects bytes that are invalid in the charset instead of replacing them. */
  static String decode(ByteBuffer bytes, Charset charset) {
    try {
      return charset.newDecoder().decode(bytes.duplicate()).toString();
    } catch (CharacterCodingException e) {
      throw JsonRequests.malformed(
          "The body is not valid " + charset.name(),
          "Declare the body's charset, as in Content-Type: application/json; charset=ISO-8859-1.");
    }
  }
}
