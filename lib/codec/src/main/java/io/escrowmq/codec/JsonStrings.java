package io.escrowmq.codec;

import java.util.HexFormat;

/**
 * Writes the string literals of stored JSON. The escaping is part of the storage format: each
 * control character becomes a Unicode escape with four lower-case hexadecimal digits, never a short
 * escape such as {@code \n}.
 */
public final class JsonStrings {
  private JsonStrings() {}

  /** Appends the text in quotation marks. */
  public static void quote(StringBuilder out, String text) {
    out.append('"');
    int copied = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ') {
        out.append(text, copied, i).append("\\u").append(HexFormat.of().toHexDigits(c));
        copied = i + 1;
      } else if (c == '"' || c == '\\') {
        out.append(text, copied, i).append('\\');
        copied = i;
      }
    }
    // Use substring, because StringBuilder copies a whole string in bulk, but a range character by
    // character.
    out.append(text.substring(copied)).append('"');
  }
}
