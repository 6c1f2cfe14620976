package io.escrowmq.job.worker.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.CompressionFormat;
import java.io.IOException;
import java.net.http.HttpHeaders;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns the response of an HTTP function into the body of a message. */
final class ResponseDecoder {
  static final int MAX_ANSWER_BYTES = 1 << 20;

  private static final Pattern CHARSET = Pattern.compile("(?i);\\s*charset=\"?([^\";\\s]+)");

  private ResponseDecoder() {}

  /**
   * Returns the body without its content encoding, and in UTF-8 if the response declares a charset.
   *
   * @throws DeliveryException a rejection, if the body exceeds 1 MiB, or cannot be decoded with the
   *     declared encoding or charset
   */
  static byte[] decode(HttpHeaders headers, byte[] body) {
    byte[] plain =
        withinLimit(
            decompress(
                String.join(", ", headers.allValues("Content-Encoding")), withinLimit(body)));
    Matcher charset = CHARSET.matcher(headers.firstValue("Content-Type").orElse(""));
    return charset.find() ? withinLimit(toUtf8(charset.group(1), plain)) : plain;
  }

  private static byte[] decompress(String encoding, byte[] body) {
    try {
      return switch (encoding.toLowerCase(Locale.ROOT)) {
        case "", "identity" -> body;
        case "gzip", "x-gzip" ->
            CompressionFormat.GZIP.prefix(ByteBuffer.wrap(body), MAX_ANSWER_BYTES + 1);
        case "deflate" ->
            CompressionFormat.ZLIB.prefix(ByteBuffer.wrap(body), MAX_ANSWER_BYTES + 1);
        default ->
            throw DeliveryException.rejected(
                "the answer is compressed with "
                    + encoding
                    + "; only gzip and deflate are supported");
      };
    } catch (IOException e) {
      throw DeliveryException.rejected(
          "the answer is not valid " + encoding + ": " + e.getMessage());
    }
  }

  private static byte[] toUtf8(String charset, byte[] body) {
    try {
      return Charset.forName(charset)
          .newDecoder()
          .decode(ByteBuffer.wrap(body))
          .toString()
          .getBytes(UTF_8);
    } catch (CharacterCodingException | IllegalArgumentException _) {
      throw DeliveryException.rejected(
          "the answer cannot be read in its declared charset " + charset);
    }
  }

  private static byte[] withinLimit(byte[] body) {
    if (body.length > MAX_ANSWER_BYTES) {
      throw DeliveryException.rejected("the answer is larger than 1 MiB");
    }
    return body;
  }
}
