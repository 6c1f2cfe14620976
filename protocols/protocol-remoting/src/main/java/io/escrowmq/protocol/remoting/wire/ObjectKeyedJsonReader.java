package io.escrowmq.protocol.remoting.wire;

import io.escrowmq.protocol.remoting.wire.JsonWriter.RawJson;

/**
 * Reads remoting bodies that resemble JSON but use objects as keys, which JSON parsers reject:
 * {@code {"table":{{"queueId":0,...}:5}}}.
 */
public final class ObjectKeyedJsonReader {
  private static final RawJson EMPTY = new RawJson("{}");

  private ObjectKeyedJsonReader() {}

  /**
   * Returns the raw text of an object-valued member of the root, with balanced braces and quotes.
   * Returns an empty object if the member is missing or the text is truncated.
   */
  public static RawJson member(String text, String name) {
    int at = text.indexOf("\"" + name + "\"");
    int from = at < 0 ? -1 : text.indexOf('{', at);
    if (from < 0) {
      return EMPTY;
    }
    int depth = 0;
    for (int i = from; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '"') {
        i = endOfString(text, i);
      } else if (c == '{') {
        depth++;
      } else if (c == '}' && --depth == 0) {
        return new RawJson(text.substring(from, i + 1));
      }
    }
    return EMPTY;
  }

  /**
   * Returns the index of the quote that closes the string starting at the given index, or the
   * length of the text if the string is not closed.
   */
  private static int endOfString(String text, int begin) {
    for (int i = begin + 1; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '"') {
        return i;
      }
      if (c == '\\') {
        i++;
      }
    }
    return text.length();
  }
}
