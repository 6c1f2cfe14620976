package io.escrowmq.sql.script;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * A cursor over the tokens of a script, with the methods through which the parsers test and consume
 * tokens.
 */
final class TokenCursor {
  static final int MAX_NESTING = 32;

  private final List<ScriptToken> tokens;
  private int index;

  TokenCursor(String script) {
    this.tokens = ScriptLexer.tokenize(script);
  }

  private ScriptToken peek(int ahead) {
    return tokens.get(Math.min(index + ahead, tokens.size() - 1));
  }

  ScriptPosition position() {
    return peek(0).position();
  }

  boolean atEnd() {
    return peek(0).kind() == ScriptToken.Kind.END;
  }

  boolean at(String... words) {
    return IntStream.range(0, words.length).allMatch(i -> peek(i).is(words[i]));
  }

  boolean accept(String... words) {
    boolean found = at(words);
    index += found ? words.length : 0;
    return found;
  }

  void expect(String... words) {
    if (!accept(words)) {
      throw expected("\"" + String.join(" ", words) + "\"");
    }
  }

  String name() {
    ScriptToken token = peek(0);
    if ((token.kind() != ScriptToken.Kind.WORD && token.kind() != ScriptToken.Kind.QUOTED_NAME)
        || token.value().isEmpty()) {
      throw expected("a name");
    }
    if (peek(1).is("-") || peek(1).is(".")) {
      throw position().refuse("a name that contains - or . needs backticks, as in `card-payments`");
    }
    index++;
    return token.value();
  }

  /** Reads a list of distinct names in parentheses. */
  List<String> names() {
    List<String> names = new ArrayList<>();
    expect("(");
    do {
      names.add(newName(names));
    } while (accept(","));
    expect(")");
    return names;
  }

  String newName(Collection<String> taken) {
    ScriptPosition position = position();
    String name = name();
    if (taken.contains(name)) {
      throw position.refuse("the name " + name + " occurs twice; rename or remove one");
    }
    return name;
  }

  String string() {
    if (peek(0).kind() != ScriptToken.Kind.STRING) {
      throw expected("a string in single quotes");
    }
    return tokens.get(index++).value();
  }

  int integer(int min, int max) {
    String text = peek(0).text();
    if (!text.matches("[0-9]{1,10}") || Long.parseLong(text) < min || Long.parseLong(text) > max) {
      throw expected("a number from " + min + " to " + max);
    }
    index++;
    return Integer.parseInt(text);
  }

  /**
   * Returns the most decimal places of a second that a type or a unit in the script has, and at
   * least 3.
   */
  int highestTimePrecision() {
    return IntStream.range(2, tokens.size())
        .filter(i -> tokens.get(i - 1).is("("))
        .map(this::timePrecisionOfCall)
        .reduce(SqlTypes.MILLIS_PRECISION, Math::max);
  }

  private int timePrecisionOfCall(int firstArgument) {
    return switch (tokens.get(firstArgument - 2).text().toUpperCase(Locale.ROOT)) {
      case "TIMESTAMP", "TIMESTAMP_LTZ", "TO_TIMESTAMP_LTZ" -> {
        String digits = textBeforeClosingParenthesis(firstArgument);
        yield digits.matches("[4-9]") ? Integer.parseInt(digits) : 0;
      }
      case "TIMESTAMPADD", "TIMESTAMPDIFF" ->
          switch (tokens.get(firstArgument).text().toUpperCase(Locale.ROOT)) {
            case "MICROSECOND" -> 6;
            case "NANOSECOND" -> 9;
            default -> 0;
          };
      default -> 0;
    };
  }

  private String textBeforeClosingParenthesis(int firstArgument) {
    int depth = 1;
    for (int i = firstArgument; i < tokens.size(); i++) {
      depth += tokens.get(i).is("(") ? 1 : 0;
      depth -= tokens.get(i).is(")") ? 1 : 0;
      if (depth == 0) {
        return tokens.get(i - 1).text();
      }
    }
    return "";
  }

  void skipComment() {
    if (accept("COMMENT")) {
      string();
    }
  }

  /**
   * Returns the tokens up to the end of the statement, or up to a terminator outside parentheses.
   */
  List<ScriptToken> until(String... terminators) {
    int start = index;
    int depth = 0;
    while (!atEnd() && !at(";") && (depth > 0 || Arrays.stream(terminators).noneMatch(this::at))) {
      depth += peek(0).nesting();
      if (depth > MAX_NESTING) {
        throw position()
            .refuse(
                "parentheses are nested more than "
                    + MAX_NESTING
                    + " deep; move a part into a view");
      }
      index++;
    }
    if (index == start) {
      throw expected("a query or an expression");
    }
    return tokens.subList(start, index);
  }

  InvalidScriptException expected(String description) {
    return position()
        .refuse(
            "expected "
                + description
                + ", but "
                + (atEnd() ? "the script ends" : "found " + SqlValues.quote(peek(0).value())));
  }
}
