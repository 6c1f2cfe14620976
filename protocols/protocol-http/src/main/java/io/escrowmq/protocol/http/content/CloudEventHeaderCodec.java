package io.escrowmq.protocol.http.content;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.HexFormat;
import java.util.Set;

/**
 * Converts the values of CloudEvents attributes to header values and back (source: HTTP Protocol
 * Binding for CloudEvents, section 3.1.3.2). Stateless.
 *
 * <p>Some SDKs, such as Java's, ignore the percent-encoding that the binding requires. To work with
 * them, this class encodes as few characters as possible, uses a header value as it is if its
 * encoding is invalid, and leaves the escapes in URI attributes unchanged.
 */
final class CloudEventHeaderCodec {

  private static final Set<String> URIS = Set.of("ce-source", "ce-dataschema", "ce-schemaurl");
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private CloudEventHeaderCodec() {}

  /**
   * Decodes a header value into the value of the CloudEvents attribute.
   *
   * @param header the header's value, with one character for each byte
   */
  static String decode(String name, String header) {
    String text =
        isQuoted(header)
            ? header.substring(1, header.length() - 1).replaceAll("\\\\(.)", "$1")
            : header;
    byte[] bytes = text.getBytes(ISO_8859_1);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    int at = 0;
    while (at < bytes.length) {
      boolean escape = isEscape(bytes, at) && !URIS.contains(name);
      out.write(escape ? HexFormat.fromHexDigits(text, at + 1, at + 3) : bytes[at]);
      at += escape ? 3 : 1;
    }
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(out.toByteArray())).toString();
    } catch (CharacterCodingException e) {
      return text;
    }
  }

  /** Encodes an attribute's value as a header value, which has only printable ASCII characters. */
  static String encode(String name, String value) {
    byte[] bytes = value.getBytes(UTF_8);
    StringBuilder header = new StringBuilder();
    for (int at = 0; at < bytes.length; at++) {
      if (isAltered(bytes, at) || (isEscape(bytes, at) && !URIS.contains(name))) {
        header.append('%').append(HEX.toHexDigits(bytes[at]));
      } else {
        header.append((char) bytes[at]);
      }
    }
    return header.toString();
  }

  /**
   * Returns whether a reader of the header would reject or remove the byte: a non-printable byte, a
   * leading or trailing space, or a quote that encloses the value.
   */
  private static boolean isAltered(byte[] bytes, int at) {
    byte next = bytes[at];
    boolean outermost = at == 0 || at == bytes.length - 1;
    boolean opensQuotes = at == 0 && next == '"' && bytes[bytes.length - 1] == '"';
    return next < ' ' || next > '~' || (outermost && next == ' ') || opensQuotes;
  }

  private static boolean isQuoted(String text) {
    return text.length() > 1 && text.startsWith("\"") && text.endsWith("\"");
  }

  private static boolean isEscape(byte[] bytes, int at) {
    return bytes[at] == '%'
        && at + 2 < bytes.length
        && HexFormat.isHexDigit(bytes[at + 1])
        && HexFormat.isHexDigit(bytes[at + 2]);
  }
}
