package io.escrowmq.codec;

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
 * Decodes text files saved by any editor: UTF-8 or UTF-16, with or without a byte-order mark, and
 * with any line endings.
 */
public final class TextFileReader {

  private static final char BYTE_ORDER_MARK = '\uFEFF';
  private static final String BLANKS = "[\\p{javaWhitespace}\\p{Z}\\uFEFF\\u200B]+";
  private static final Pattern OUTER_BLANKS = Pattern.compile("^" + BLANKS + "|" + BLANKS + "\\z");

  private TextFileReader() {}

  /**
   * Reads a file's text without the byte-order mark.
   *
   * @throws IOException also if the file has another encoding; the message names the line
   */
  public static String read(Path file) throws IOException {
    return decode(Files.readAllBytes(file));
  }

  /**
   * Returns the first non-blank line without surrounding whitespace, or an empty string.
   *
   * @throws IOException as for {@link #read}
   */
  public static String firstLine(Path file) throws IOException {
    return read(file)
        .lines()
        .map(TextFileReader::strip)
        .filter(line -> !line.isEmpty())
        .findFirst()
        .orElse("");
  }

  /**
   * Decodes a file's bytes, without the byte-order mark.
   *
   * @throws IOException if the bytes have another encoding; the message names the line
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

  /**
   * Removes surrounding whitespace, including the invisible characters that copying from a web page
   * can add.
   */
  public static String strip(String text) {
    return OUTER_BLANKS.matcher(text).replaceAll("");
  }

  /**
   * Detects UTF-16 by a byte-order mark or a zero byte, because text never contains the character
   * 0.
   */
  public static Charset charset(byte[] bytes) {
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
