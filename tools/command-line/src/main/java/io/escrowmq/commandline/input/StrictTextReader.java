package io.escrowmq.commandline.input;

import io.escrowmq.codec.TextFileReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Counts the lines of a stream, and refuses a record that is too long or has invalid bytes. Lines
 * end with LF, CRLF or CR. Not thread-safe.
 */
public final class StrictTextReader extends Reader {

  /**
   * The maximum number of characters in a record: enough for a body of 4 MiB in Base64, or with
   * every second character escaped.
   */
  static final int MAX_RECORD_LENGTH = 10_000_000;

  private static final int BUFFER_SIZE = 16 * 1024;
  private static final char BYTE_ORDER_MARK = '\uFEFF';

  private final InputStreamReader in;
  private final char[] buffer = new char[BUFFER_SIZE];
  private CharBuffer chars = CharBuffer.allocate(0);
  private boolean ended;
  private long line = 1;
  private char previous;
  private long recordLine = 1;
  private int recordLength;

  /**
   * Creates a reader.
   *
   * @param declared the encoding, unless a byte-order mark names one; empty for UTF-8
   */
  StrictTextReader(InputStream in, Optional<Charset> declared) {
    try {
      this.in = TextFileReader.open(in, declared.orElse(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reads a whole text of at most {@link #MAX_RECORD_LENGTH} characters. */
  public static String readAll(InputStream in) throws IOException {
    return new StrictTextReader(in, Optional.empty()).readAllAsString();
  }

  /** Starts to count the length of the next record. */
  void beginRecord() {
    recordLine = line;
    recordLength = 0;
  }

  /** Returns the number of the line to which the next character belongs. */
  long line() {
    return line;
  }

  /** Returns the number of the line of the last character that was read. */
  long lastLine() {
    return previous == '\n' || previous == '\r' ? line - 1 : line;
  }

  /**
   * Returns the next line that is not blank, without its line terminator; null at the end of the
   * input.
   */
  @Nullable String nextLine() {
    StringBuilder text = new StringBuilder();
    beginRecord();
    while (fill()) {
      char next = take();
      if (next != '\n' && next != '\r') {
        text.append(next);
      } else if (isBlank(text)) {
        text.setLength(0);
        beginRecord();
      } else {
        return text.toString();
      }
    }
    return isBlank(text) ? null : text.toString();
  }

  /** Returns the number of the line that {@link #nextLine} returned last. */
  long returnedLine() {
    return recordLine;
  }

  /** Skips blank lines, and returns the beginning of the next line without consuming it. */
  String peekLine() {
    StringBuilder start = new StringBuilder();
    while (fill()) {
      char next = chars.get(chars.position());
      boolean endsLine = next == '\n' || next == '\r';
      if (endsLine ? !isBlank(start) : start.length() == BUFFER_SIZE * 4) {
        break;
      }
      start.append(take());
      if (endsLine) {
        start.setLength(0);
        beginRecord();
      }
    }
    chars = CharBuffer.wrap(start.toString() + chars);
    beginRecord();
    return start.toString();
  }

  /** Whether the text has only spaces, including the invisible ones. */
  static boolean isBlank(CharSequence text) {
    return text.chars()
        .allMatch(it ->
            Character.isWhitespace(it)
                || Character.isSpaceChar(it)
                || it == BYTE_ORDER_MARK
                || it == '\u200B'
                || it == '\u001A');
  }

  /** Removes the spaces around a name or key. */
  static String strip(String text) {
    int start = 0;
    int end = text.length();
    while (start < end && isBlank(text.subSequence(start, start + 1))) {
      start++;
    }
    while (end > start && isBlank(text.subSequence(end - 1, end))) {
      end--;
    }
    return text.substring(start, end);
  }

  /**
   * Reads at most one line. A parser's read-ahead then never passes the current record, so line
   * numbers in errors are right.
   */
  @Override
  public int read(char[] into, int offset, int length) {
    if (length > 0 && !fill()) {
      return -1;
    }
    int count = 0;
    while (count < length && chars.hasRemaining()) {
      char next = take();
      into[offset + count++] = next;
      if (next == '\n' || next == '\r') {
        break;
      }
    }
    return count;
  }

  private char take() {
    char next = chars.get();
    if (next == 0) {
      throw new InputException(
          line,
          "the input has a zero byte, so it is not text in this encoding",
          "Save a spreadsheet as CSV, unpack an archive, or name the encoding with --encoding.");
    }
    if (TextFileReader.isInvalid(previous, next)) {
      throw new InputException(
          line,
          "the input has bytes that are not " + Charset.forName(in.getEncoding()),
          "Save the file as UTF-8, or name its encoding, for example --encoding windows-1252.");
    }
    if (++recordLength > MAX_RECORD_LENGTH) {
      throw new InputException(
          recordLine,
          "the record is longer than " + MAX_RECORD_LENGTH + " characters",
          "Check for a missing quotation mark or line break. A body has at most 4 MiB.");
    }
    if (next == '\r' || (next == '\n' && previous != '\r')) {
      line++;
    }
    previous = next;
    return next;
  }

  /**
   * Decodes more input unless a character is already buffered. Returns false at the end of the
   * input.
   */
  private boolean fill() {
    if (!chars.hasRemaining() && !ended) {
      try {
        int count = in.read(buffer);
        ended = count < 0;
        chars = CharBuffer.wrap(buffer, 0, Math.max(0, count));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return chars.hasRemaining();
  }

  /** Does nothing, because the caller closes the stream. */
  @Override
  public void close() {}
}
