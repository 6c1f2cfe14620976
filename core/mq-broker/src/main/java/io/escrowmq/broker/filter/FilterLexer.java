package io.escrowmq.broker.filter;

import io.escrowmq.broker.filter.FilterToken.Kind;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits a filter expression into tokens (source of the lexical rules: Apache RocketMQ 5.x, {@code
 * filter/.../SelectorParser.jj}). Not thread-safe.
 */
final class FilterLexer {

  private static final Set<String> KEYWORDS =
      Set.of(
          "AND OR NOT IN IS NULL TRUE FALSE BETWEEN CONTAINS STARTSWITH ENDSWITH".split(" ", -1));

  private static final Pattern BLANK =
      Pattern.compile("[ \\t\\n\\r\\f]++|--[^\\n\\r]*+|/\\*(?s:.*?)\\*/");
  private static final Pattern NAME = Pattern.compile("[A-Za-z_$][A-Za-z_$0-9]*+");
  private static final Pattern DECIMAL =
      Pattern.compile("([0-9]++\\.[0-9]*+|\\.[0-9]++)([eE][+-]?[0-9]++)?+|[0-9]++[eE][+-]?[0-9]++");
  private static final Pattern INTEGER = Pattern.compile("([0-9]++)[lL]?+");
  private static final Pattern OPERATOR = Pattern.compile("<>|<=|>=|[=<>(),+-]");

  private final String source;
  private final Matcher matcher;
  private int position;

  FilterLexer(String source) {
    this.source = source;
    this.matcher = BLANK.matcher(source);
  }

  /** Returns the next token. After the last token, every call returns {@link Kind#END}. */
  FilterToken next() {
    int start;
    do {
      start = position;
    } while (consume(BLANK));
    if (start == source.length()) {
      return new FilterToken(Kind.END, "", start);
    }
    if (consume(NAME)) {
      boolean keyword = KEYWORDS.contains(matcher.group().toUpperCase(Locale.ROOT));
      return new FilterToken(keyword ? Kind.WORD : Kind.NAME, matcher.group(), start);
    }
    if (consume(DECIMAL)) {
      return new FilterToken(Kind.NUMBER, matcher.group(), start);
    }
    if (consume(INTEGER)) {
      return integerToken(matcher.group(1), start);
    }
    if (consume(OPERATOR)) {
      return new FilterToken(Kind.WORD, matcher.group(), start);
    }
    if (source.charAt(position) == '\'') {
      return text(start);
    }
    throw unexpectedCharacter(source.charAt(position));
  }

  /** If the pattern matches at the current position, advances past the match and returns true. */
  private boolean consume(Pattern pattern) {
    boolean found = matcher.usePattern(pattern).region(position, source.length()).lookingAt();
    position = found ? matcher.end() : position;
    return found;
  }

  private static FilterToken integerToken(String digits, int start) {
    if (digits.length() > 1 && digits.startsWith("0")) {
      throw new FilterSyntaxException(
          start,
          "the number " + FilterSyntaxException.shortened(digits) + " begins with a zero",
          "Remove the leading zeros, or quote the value if it is a string.");
    }
    return new FilterToken(Kind.NUMBER, digits, start);
  }

  private FilterToken text(int start) {
    StringBuilder text = new StringBuilder();
    while (true) {
      int quote = source.indexOf('\'', position + 1);
      if (quote < 0) {
        throw new FilterSyntaxException(
            start,
            "a string literal is not terminated",
            "Close it with '; write '' for a quote inside it.");
      }
      text.append(source, position + 1, quote);
      position = quote + 1;
      if (!source.startsWith("'", position)) {
        return new FilterToken(Kind.TEXT, text.toString(), start);
      }
      text.append('\'');
    }
  }

  private FilterSyntaxException unexpectedCharacter(char character) {
    if (source.startsWith("/*", position)) {
      return new FilterSyntaxException(
          position, "a comment is not terminated", "Close it with */.");
    }
    String remedy =
        switch (character) {
          case '!' -> "Write <> for 'not equal'.";
          case '"', '`' -> "Enclose strings in single quotes; property names need no quotes.";
          case '&' -> "Write AND.";
          case '|' -> "Write OR.";
          default ->
              "Property names consist of letters (a to z), digits, _ and $; strings are"
                  + " enclosed in single quotes.";
        };
    String shown =
        character < ' ' || character > '~'
            ? String.format(Locale.ROOT, "U+%04X", (int) character)
            : Character.toString(character);
    return new FilterSyntaxException(
        position, "the character " + shown + " is not allowed here", remedy);
  }
}
