package io.escrowmq.server.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Text that a person saved with any editor: UTF-8 or UTF-16, with or without a byte-order mark, and
 * with any line ends.
 */
public final class PlainText {

  private static final char BYTE_ORDER_MARK = '\uFEFF';
  private static final String BLANKS = "[\\p{javaWhitespace}\\p{Z}\\uFEFF\\u200B]+";
  private static final Pattern OUTER_BLANKS = Pattern.compile("^" + BLANKS + "|" + BLANKS + "\\z");

  private PlainText() {}

  /**
   * A file's text without its byte-order mark.
   *
   * @throws IOException also if it is in another encoding; says in which line
   */
  public static String read(Path file) throws IOException {
    return decode(Files.readAllBytes(file));
  }

  /**
   * The first line that says something, without outer blanks; empty if there is none.
   *
   * @throws IOException as {@link #read}
   */
  public static String firstLine(Path file) throws IOException {
    return read(file)
        .lines()
        .map(PlainText::strip)
        .filter(line -> !line.isEmpty())
        .findFirst()
        .orElse("");
  }

  /**
   * The text of a file's bytes, without its byte-order mark.
   *
   * @throws IOException if it is in another encoding; says in which line
   */
  public static String decode(byte[] bytes) throws IOException {
    Charset charset = charset(bytes);
    CharsetDecoder decoder =
        charset
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPORT)
            .onUnmappableCharacter(CodingErrorAction.REPORT);
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer out = CharBuffer.allocate(bytes.length + 1);
    if (decoder.decode(in, out, true).isError()) {
      long line = 1 + out.flip().chars().filter(it -> it == '\n').count();
      throw new IOException(
          "line " + line + " has a character that is not " + charset + "; save the file as UTF-8");
    }
    String text = out.flip().toString();
    return !text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK ? text.substring(1) : text;
  }

  /** Text without outer blanks, those included that come along when it is copied from a page. */
  public static String strip(String text) {
    return OUTER_BLANKS.matcher(text).replaceAll("");
  }

  /** No text has the character 0, so every second byte of UTF-16 gives it away. */
  private static Charset charset(byte[] bytes) {
    if (bytes.length < 2) {
      return StandardCharsets.UTF_8;
    }
    boolean bigEndian = bytes[0] == (byte) 0xFE && bytes[1] == (byte) 0xFF;
    boolean littleEndian = bytes[0] == (byte) 0xFF && bytes[1] == (byte) 0xFE;
    if (bigEndian || (bytes[0] == 0 && bytes[1] != 0)) {
      return StandardCharsets.UTF_16BE;
    }
    return littleEndian || (bytes[0] != 0 && bytes[1] == 0)
        ? StandardCharsets.UTF_16LE
        : StandardCharsets.UTF_8;
  }
}
