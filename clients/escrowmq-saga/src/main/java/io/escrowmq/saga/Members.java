package io.escrowmq.saga;

import io.escrowmq.light.internal.Json;
import java.util.HashMap;
import java.util.Map;

/**
 * The members of an object of JSON that a server wrote. Values stay the text that they were: no
 * number is rounded.
 *
 * @param raw by name
 */
record Members(Map<String, String> raw) {

  /** Throws {@link IllegalArgumentException} if the text is no object. */
  static Members of(String json) {
    String text = json.strip();
    if (!text.startsWith("{")) {
      throw malformed();
    }
    Map<String, String> raw = new HashMap<>();
    int end = text.substring(1).strip().equals("}") ? text.length() - 1 : 0;
    while (text.charAt(end) != '}') {
      int colon = next(text, end + 1, ":");
      int from = end + 1;
      end = next(text, colon + 1, ",}");
      raw.put(
          Json.parse(text.substring(from, colon)).text(), text.substring(colon + 1, end).strip());
    }
    return new Members(raw);
  }

  /** Where one of the signs is, outside of strings, objects and arrays. */
  private static int next(String text, int from, String signs) {
    int depth = 0;
    for (int at = from; at < text.length(); at++) {
      char sign = text.charAt(at);
      if (depth == 0 && signs.indexOf(sign) >= 0) {
        return at;
      }
      switch (sign) {
        case '"' -> at = endOfString(text, at);
        case '{', '[' -> depth++;
        case '}', ']' -> depth--;
        default -> {}
      }
    }
    throw malformed();
  }

  private static int endOfString(String text, int quote) {
    int at = quote + 1;
    while (at < text.length() && text.charAt(at) != '"') {
      at += text.charAt(at) == '\\' ? 2 : 1;
    }
    return at;
  }

  private static IllegalArgumentException malformed() {
    return new IllegalArgumentException("this is no message of a saga: it is no object of JSON");
  }

  boolean has(String name) {
    return raw.containsKey(name);
  }

  String json(String name) {
    String json = raw.get(name);
    if (json == null) {
      throw new IllegalArgumentException(
          "this is no message of a saga: it has no \"" + name + "\"");
    }
    return json;
  }

  String text(String name) {
    return Json.parse(json(name)).text();
  }
}
