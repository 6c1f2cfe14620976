package io.escrowmq.sql.script;

/**
 * A lexical element of a script.
 *
 * @param text the source text, including any quotes
 */
record ScriptToken(Kind kind, String text, ScriptPosition position) {
  enum Kind {
    WORD,
    QUOTED_NAME,
    STRING,
    SYMBOL,
    END
  }

  boolean is(String keywordOrSymbol) {
    return text.equalsIgnoreCase(keywordOrSymbol);
  }

  /** Returns the text without quotes. */
  String value() {
    if (kind != Kind.QUOTED_NAME && kind != Kind.STRING) {
      return text;
    }
    String quote = text.substring(0, 1);
    return text.substring(1, text.length() - 1).replace(quote + quote, quote);
  }

  /** Returns 1 for an opening parenthesis or bracket, -1 for a closing one, and otherwise 0. */
  int nesting() {
    return switch (text) {
      case "(", "[" -> 1;
      case ")", "]" -> -1;
      default -> 0;
    };
  }
}
