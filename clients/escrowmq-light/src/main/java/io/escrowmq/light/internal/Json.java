package io.escrowmq.light.internal;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A JSON value in the routes and headers that servers send. Missing values read as empty.
 * @param text the text of a string, number or boolean
 * @param members the members of an object
 * @param items the elements of an array; for an object whose keys are objects, those keys, each with its value as the text
 */
public record Json(String text, Map<String, Json> members, List<Json> items) {

  private static final Json NOTHING = new Json("", Map.of(), List.of());
  private static final int DEEPEST = 32;

  /**
   * Parses JSON. Keys need no quotes, because Apache RocketMQ writes numbers and objects as keys.
   * @throws IllegalArgumentException if the text is malformed
   */
  public static Json parse(String text) {
    Parser parser = new Parser(text);
    Json value = parser.value(0);
    parser.expect(Parser.END);
    return value;
  }

  /**
   * Splits an object into its members. Each value keeps its source text and may have any depth.
   *
   * @throws IllegalArgumentException if the text is not a JSON object
   */
  public static Map<String, String> rawMembers(String text) {
    Parser parser = new Parser(text);
    Map<String, String> members = new LinkedHashMap<>();
    parser.expect('{');
    parser.each('}', () -> members.put(parser.name(), parser.rawValue()));
    parser.expect(Parser.END);
    return members;
  }

  /**
   * Encodes a text as a JSON string.
   */
  public static String quote(String text) {
    StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next < ' ') {
        quoted.append("\\u").append(HexFormat.of().toHexDigits(next));
      } else {
        quoted.append(next == '"' || next == '\\' ? "\\" : "").append(next);
      }
    }
    return quoted.append('"').toString();
  }

  public Json get(String name) {
    return members.getOrDefault(name, NOTHING);
  }

  /**
   * Returns the value as an integer, or 0 if the value is missing. Throws {@link IllegalArgumentException} for any other text.
   */
  public int number() {
    return text.isEmpty() ? 0 : Integer.parseInt(text);
  }

  private static final class Parser {
    private static final int END = -1;
    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";

    private final String text;
    private int at;

    Parser(String text) {
      this.text = text;
    }

    Json value(int depth) {
      if (depth > DEEPEST) {
        throw malformed();
      }
      if (takes('{')) {
        Map<String, Json> members = new LinkedHashMap<>();
        List<Json> keyed = new ArrayList<>();
        each('}', () -> member(members, keyed, depth + 1));
        return new Json("", members, keyed);
      }
      if (takes('[')) {
        List<Json> items = new ArrayList<>();
        each(']', () -> items.add(value(depth + 1)));
        return new Json("", Map.of(), items);
      }
      boolean quoted = peek() == '"';
      String scalar = scalar();
      return !quoted && scalar.equals("null") ? NOTHING : new Json(scalar, Map.of(), List.of());
    }

    private void each(char closing, Runnable element) {
      if (!takes(closing)) {
        do {
          element.run();
        } while (takes(','));
        expect(closing);
      }
    }

    private void member(Map<String, Json> members, List<Json> keyed, int depth) {
      if (peek() == '{') {
        Json name = value(depth);
        expect(':');
        keyed.add(new Json(value(depth).text(), name.members(), List.of()));
      } else {
        members.put(name(), value(depth));
      }
    }

    private String name() {
      String name = scalar();
      expect(':');
      return name;
    }

    /** Skips a value without recursion and returns its source text. */
    private String rawValue() {
      int from = at;
      int depth = 0;
      do {
        if (takes('{') || takes('[')) {
          depth++;
        } else if (depth > 0 && "}],:".indexOf(peek()) >= 0) {
          depth -= "}]".indexOf(next()) >= 0 ? 1 : 0;
        } else {
          scalar();
        }
      } while (depth > 0);
      return text.substring(from, at).strip();
    }

    private String scalar() {
      if (takes('"')) {
        return string();
      }
      int start = at;
      while (at < text.length() && isBare(text.charAt(at))) {
        at++;
      }
      if (at == start) {
        throw malformed();
      }
      return text.substring(start, at);
    }

    private static boolean isBare(char next) {
      return Character.isLetterOrDigit(next) || "+-.".indexOf(next) >= 0;
    }

    private String string() {
      StringBuilder string = new StringBuilder();
      for (char next = next(); next != '"'; next = next()) {
        string.append(next == '\\' ? escaped() : next);
      }
      return string.toString();
    }

    private char escaped() {
      char kind = next();
      if (kind == 'u') {
        return (char) HexFormat.fromHexDigits("" + next() + next() + next() + next());
      }
      int index = ESCAPES.indexOf(kind);
      if (index < 0) {
        throw malformed();
      }
      return ESCAPED.charAt(index);
    }

    private char next() {
      if (at == text.length()) {
        throw malformed();
      }
      return text.charAt(at++);
    }

    /**
     * Skips whitespace and returns the next character without consuming it.
     */
    int peek() {
      while (at < text.length() && text.charAt(at) <= ' ') {
        at++;
      }
      return at < text.length() ? text.charAt(at) : END;
    }

    private boolean takes(int wanted) {
      boolean there = peek() == wanted;
      at += there ? 1 : 0;
      return there;
    }

    private void expect(int wanted) {
      if (!takes(wanted)) {
        throw malformed();
      }
    }

    IllegalArgumentException malformed() {
      return new IllegalArgumentException("malformed JSON at character " + at);
    }
  }
}
