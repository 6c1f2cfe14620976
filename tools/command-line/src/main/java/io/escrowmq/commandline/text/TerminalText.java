package io.escrowmq.commandline.text;

import java.io.Console;
import java.io.PrintWriter;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Removes or escapes the control characters in text that users supply, because a terminal would
 * interpret them. Covers the C0 controls, DEL and the C1 controls; {@code \p{Cntrl}} would miss the
 * C1 controls. Stateless.
 */
public final class TerminalText {

  private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");
  private static final Pattern CONTROL_EXCEPT_LAYOUT =
      Pattern.compile("(?!\\r\\n)[\\p{Cc}&&[^\\n\\t]]");

  private TerminalText() {}

  /** Whether standard input and standard output are both a terminal. */
  public static boolean isTerminal() {
    return Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
  }

  /** Replaces each control character, including line breaks, with a space. */
  public static String singleLine(String text) {
    return CONTROL.matcher(text).replaceAll(" ");
  }

  /**
   * Replaces control characters, except line breaks and tabs, with JSON's Unicode escapes. Escaped
   * JSON therefore still parses to the same value.
   */
  public static String escape(String text) {
    return CONTROL_EXCEPT_LAYOUT
        .matcher(text)
        .replaceAll(found -> "\\\\u" + HexFormat.of().toHexDigits(found.group().charAt(0)));
  }

  /** Returns a writer that applies {@link #escape} to all text. */
  public static PrintWriter escaping(PrintWriter out) {
    return new PrintWriter(out, true) {
      @Override
      public void write(String text, int offset, int length) {
        String escaped = escape(text.substring(offset, offset + length));
        super.write(escaped, 0, escaped.length());
      }

      @Override
      public void write(char[] text, int offset, int length) {
        write(new String(text, offset, length));
      }

      @Override
      public void write(int character) {
        write(String.valueOf((char) character));
      }
    };
  }
}
