package io.escrowmq.sql.script;

import io.escrowmq.sql.row.SqlValues;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.calcite.config.Lex;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.parser.SqlParseException;
import org.apache.calcite.sql.parser.SqlParser;
import org.apache.calcite.sql.validate.SqlConformanceEnum;

/** Parses queries and expressions with Calcite, and rewords its syntax errors. */
public final class QueryParser {
  private static final int MAX_EXPECTED_TOKENS = 5;
  private static final SqlParser.Config CONFIG =
      SqlParser.config()
          .withLex(Lex.JAVA)
          .withConformance(SqlConformanceEnum.LENIENT)
          .withIdentifierMaxLength(256);

  /**
   * Reserved words for which a syntax error does not suggest backticks, because they are more
   * likely a misplaced keyword than a column name.
   */
  private static final Set<String> CLAUSE_WORDS =
      Set.of(
          "SELECT",
          "DISTINCT",
          "COLLATE",
          "FROM",
          "WHERE",
          "AS",
          "BY",
          "ON",
          "AND",
          "OR",
          "NOT",
          "JOIN",
          "HAVING",
          "CASE",
          "THEN",
          "WHEN",
          "ELSE",
          "DEFINE",
          "NULL");

  /** Pairs of tokens from other SQL dialects, with their remedies. */
  private static final Map<String, String> FOREIGN_SYNTAX =
      Map.ofEntries(
          Map.entry(
              "EMIT CHANGES", "every query emits its results continuously, so remove EMIT CHANGES"),
          Map.entry("EMIT FINAL", "a window emits only its final result, so remove EMIT FINAL"),
          Map.entry(
              "WINDOW TUMBLING", "write FROM TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' MINUTE)"),
          Map.entry("WINDOW HOPPING", "write FROM HOP(TABLE t, DESCRIPTOR(ts), slide, size)"),
          Map.entry(
              "WINDOW SESSION", "write FROM SESSION(TABLE t PARTITION BY k, DESCRIPTOR(ts), gap)"),
          Map.entry(
              "DISTINCT ON", "write QUALIFY ROW_NUMBER() OVER (PARTITION BY k ORDER BY ts) = 1"),
          Map.entry("ARRAY <", "in CAST, write the type like BIGINT ARRAY"),
          Map.entry(
              "ROW <",
              "in CAST, write the type with parentheses, like ROW(id BIGINT, name STRING)"),
          Map.entry("= =", "compare with a single ="),
          Map.entry(": :", "write CAST(x AS type)"));

  private QueryParser() {}

  static SqlNode query(List<ScriptToken> tokens) {
    SqlNode query = parse(tokens, true);
    if (!query.isA(SqlKind.QUERY)) {
      throw tokens.get(0).position().refuse("expected a query that begins with SELECT");
    }
    return query;
  }

  static SqlNode expression(List<ScriptToken> tokens) {
    return parse(tokens, false);
  }

  /**
   * Returns a name as a script must write it: in backticks, unless it is a plain, unreserved word.
   */
  public static String quoteName(String name) {
    return name.matches("[A-Za-z_]\\w*") && !isReserved(name)
        ? name
        : "`" + name.replace("`", "``") + "`";
  }

  private static boolean isReserved(String word) {
    return SqlParser.create("", CONFIG).getMetadata().isReservedWord(word.toUpperCase(Locale.ROOT));
  }

  private static SqlNode parse(List<ScriptToken> tokens, boolean isQuery) {
    SqlParser parser = SqlParser.create(layOut(tokens), CONFIG);
    try {
      return isQuery ? parser.parseQuery() : parser.parseExpression();
    } catch (SqlParseException e) {
      throw syntaxError(e, tokens);
    }
  }

  /**
   * Rebuilds a query's text with each token at its original line and column, so that the positions
   * that Calcite reports are positions in the whole script.
   */
  private static String layOut(List<ScriptToken> tokens) {
    StringBuilder text = new StringBuilder();
    int line = 1;
    int lineStart = 0;
    for (ScriptToken token : tokens) {
      for (; line < token.position().line(); line++) {
        lineStart = text.append('\n').length();
      }
      text.append(" ".repeat(lineStart + token.position().column() - 1 - text.length()));
      String source = token.is("TIMESTAMP_LTZ") ? "TIMESTAMP" : token.text();
      for (int i = source.indexOf('\n'); i >= 0; i = source.indexOf('\n', i + 1)) {
        line++;
        lineStart = text.length() + i + 1;
      }
      text.append(source);
    }
    return text.toString();
  }

  private static InvalidScriptException syntaxError(
      SqlParseException error, List<ScriptToken> tokens) {
    if (error.getPos() == null) {
      return tokens
          .get(0)
          .position()
          .refuse("the query is malformed or nested too deeply; split it into views");
    }
    ScriptPosition position = ScriptPosition.of(error.getPos()).or(tokens.get(0).position());
    String message = String.valueOf(error.getMessage()).lines().findFirst().orElse("");
    if (message.contains("<EOF>")) {
      return position.refuse("the statement ends too early" + expectedTokens(error));
    }
    int index = tokens.stream().map(ScriptToken::position).toList().indexOf(position);
    if (index < 0 || !message.matches("(Encountered|Incorrect syntax|Lexical).*")) {
      return position.refuse(message);
    }
    ScriptToken token = tokens.get(index);
    if (token.text().matches("(?i)INSERT|CREATE|SET")) {
      return position.refuse("a semicolon is missing before " + token.text());
    }
    String remedy =
        foreignSyntaxNear(tokens, index)
            .or(() ->
                reservedWordNear(tokens, index)
                    .map(it ->
                        "; "
                            + it
                            + " is a reserved word, so as a name it needs backticks: `"
                            + it
                            + "`"))
            .orElseGet(() -> expectedTokens(error));
    return position.refuse("syntax error near " + SqlValues.quote(token.value()) + remedy);
  }

  private static Optional<String> foreignSyntaxNear(List<ScriptToken> tokens, int index) {
    return IntStream.rangeClosed(Math.max(0, index - 2), Math.min(index, tokens.size() - 2))
        .mapToObj(
            i -> (tokens.get(i).text() + " " + tokens.get(i + 1).text()).toUpperCase(Locale.ROOT))
        .filter(FOREIGN_SYNTAX::containsKey)
        .map(it -> "; " + FOREIGN_SYNTAX.get(it))
        .findFirst();
  }

  /**
   * Finds a reserved word that was probably meant as a name, at or next to the token of a syntax
   * error. The neighbours are checked because Calcite's lookahead may report the token before or
   * after that word.
   */
  private static Optional<String> reservedWordNear(List<ScriptToken> tokens, int index) {
    return IntStream.of(index, index + 1, index - 1)
        .filter(i -> i >= 0 && i < tokens.size())
        .filter(i -> i + 1 == tokens.size() || !tokens.get(i + 1).text().matches("(?i)\\(|BY|JOIN"))
        .mapToObj(i -> tokens.get(i).text())
        .filter(it ->
            it.matches("\\w+")
                && isReserved(it)
                && !CLAUSE_WORDS.contains(it.toUpperCase(Locale.ROOT)))
        .findFirst();
  }

  private static String expectedTokens(SqlParseException error) {
    Collection<String> expected = error.getExpectedTokenNames();
    return expected.isEmpty() || expected.size() > MAX_EXPECTED_TOKENS
        ? "; check the keywords, commas and parentheses"
        : "; expected " + String.join(" or ", expected);
  }
}
