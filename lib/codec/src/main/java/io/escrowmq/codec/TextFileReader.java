package io.escrowmq.codec;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Decodes text files: UTF-8, or the UTF-8 or UTF-16 that a byte-order mark names. A module that
 * uses this class must depend on commons-io.
 */
public final class TextFileReader {

  /** Replaces invalid bytes. No valid bytes decode to a surrogate without its partner. */
  private static final char INVALID = '\uDFFF';

  private static final int MIN_MARK_BYTE = 0xEF;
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
    InputStreamReader reader = open(new ByteArrayInputStream(bytes), StandardCharsets.UTF_8);
    String text = reader.readAllAsString();
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next == 0 || isInvalid(i == 0 ? ' ' : text.charAt(i - 1), next)) {
        long line = 1 + text.chars().limit(i).filter(it -> it == '\n').count();
        String problem =
            next == 0
                ? "a zero byte, as UTF-16 without a byte-order mark has"
                : "a character that is not " + Charset.forName(reader.getEncoding());
        throw new IOException("line " + line + " has " + problem + "; save the file as UTF-8");
      }
    }
    return text;
  }

  /**
   * Returns a reader of the text after the byte-order mark; blocks. The caller finds invalid bytes
   * with {@link #isInvalid}, because a reader that throws loses the text before those bytes.
   *
   * @param unmarked the encoding of a stream without a byte-order mark
   */
  public static InputStreamReader open(InputStream bytes, Charset unmarked) throws IOException {
    InputStream in = new BufferedInputStream(bytes);
    Charset charset = unmarked;
    in.mark(1);
    int first = in.read();
    in.reset();
    // BOMInputStream waits for three bytes, which a line typed at a terminal may not have.
    if (first >= MIN_MARK_BYTE) {
      BOMInputStream marked =
          BOMInputStream.builder()
              .setInputStream(in)
              .setByteOrderMarks(
                  ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
              .get();
      charset = marked.hasBOM() ? Charset.forName(marked.getBOMCharsetName()) : unmarked;
      in = marked;
    }
    return new InputStreamReader(
        in,
        charset
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .onUnmappableCharacter(CodingErrorAction.REPLACE)
            .replaceWith(String.valueOf(INVALID)));
  }

  /** Whether a character from {@link #open} stands for invalid bytes. */
  public static boolean isInvalid(char previous, char next) {
    return next == INVALID && !Character.isHighSurrogate(previous);
  }

  /**
   * Removes surrounding whitespace, including the invisible characters that copying from a web page
   * can add.
   */
  public static String strip(String text) {
    return OUTER_BLANKS.matcher(text).replaceAll("");
  }
}
