package io.escrowmq.broker.filter;

import io.escrowmq.broker.filter.Token.Kind;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits a filter expression into tokens (source of the lexical rules: Apache RocketMQ 5.x, {@code filter/.../SelectorParser.jj}). Not thread-safe.
 */
final class Lexer {

  private static final Set<String> KEYWORDS =
      Set.of(
          "AND OR NOT IN IS NULL TRUE FALSE BETWEEN CONTAINS STARTSWITH ENDSWITH".split(" ", -1));

  private static final Pattern BLANK =
      Pattern.compile("[ \\t\\n\\r\\f]++|--[^\\n\\r]*+|/\\*(?s:.*?)\\*/");
  private static final Pattern NAME = Pattern.compile("[A-Za-z_$][A-Za-z_$0-9]*+");
  private static final Pattern REAL =
      Pattern.compile("([0-9]++\\.[0-9]*+|\\.[0-9]++)([eE][+-]?[0-9]++)?+|[0-9]++[eE][+-]?[0-9]++");
  private static final Pattern WHOLE = Pattern.compile("([0-9]++)[lL]?+");
  private static final Pattern OPERATOR = Pattern.compile("<>|<=|>=|[=<>(),+-]");

  private final String source;
  private final Matcher read;
  private int at;

  Lexer(String source) {
    this.source = source;
    this.read = BLANK.matcher(source);
  }

  /**
   * Returns the next token. After the last token, every call returns {@link Kind#END}.
   */
  Token next() {
    int start;
    do {
      start = at;
    } while (reads(BLANK));
    if (start == source.length()) {
      return new Token(Kind.END, "", start);
    }
    if (reads(NAME)) {
      boolean keyword = KEYWORDS.contains(read.group().toUpperCase(Locale.ROOT));
      return new Token(keyword ? Kind.WORD : Kind.NAME, read.group(), start);
    }
    if (reads(REAL)) {
      return new Token(Kind.REAL, read.group(), start);
    }
    if (reads(WHOLE)) {
      return whole(read.group(1), start);
    }
    if (reads(OPERATOR)) {
      return new Token(Kind.WORD, read.group(), start);
    }
    if (source.charAt(at) == '\'') {
      return text(start);
    }
    throw unknown(source.charAt(at));
  }

  /**
   * If the pattern matches at the current position, advances past the match and returns true.
   */
  private boolean reads(Pattern wanted) {
    boolean found = read.usePattern(wanted).region(at, source.length()).lookingAt();
    at = found ? read.end() : at;
    return found;
  }

  private static Token whole(String digits, int start) {
    if (digits.length() > 1 && digits.startsWith("0")) {
      throw new FilterSyntaxException(
          start,
          "the number " + FilterSyntaxException.shortened(digits) + " begins with a zero",
          "Remove the leading zeros, or quote the value if it is a string.");
    }
    return new Token(Kind.WHOLE, digits, start);
  }

  private Token text(int start) {
    StringBuilder text = new StringBuilder();
    while (true) {
      int quote = source.indexOf('\'', at + 1);
      if (quote < 0) {
        throw new FilterSyntaxException(
            start, "a string literal is not terminated", "Close it with '; write '' for a quote inside it.");
      }
      text.append(source, at + 1, quote);
      at = quote + 1;
      if (!source.startsWith("'", at)) {
        return new Token(Kind.TEXT, text.toString(), start);
      }
      text.append('\'');
    }
  }

  private FilterSyntaxException unknown(char character) {
    if (source.startsWith("/*", at)) {
      return new FilterSyntaxException(at, "a comment is not terminated", "Close it with */.");
    }
    String remedy =
        switch (character) {
          case '!' -> "Write <> for 'not equal'.";
          case '"', '`' -> "Enclose strings in single quotes; property names need no quotes.";
          case '&' -> "Write AND.";
          case '|' -> "Write OR.";
          default ->
              "Property names consist of letters (a to z), digits, _ and $; strings are" + " enclosed in single quotes.";
        };
    String shown =
        character < ' ' || character > '~'
            ? String.format(Locale.ROOT, "U+%04X", (int) character)
            : Character.toString(character);
    return new FilterSyntaxException(at, "the character " + shown + " is not allowed here", remedy);
  }
}
