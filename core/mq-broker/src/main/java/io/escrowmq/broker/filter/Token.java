package io.escrowmq.broker.filter;

import java.util.Locale;

/**
 * A word of a filter expression.
 *
 * @param text as written; for {@link Kind#TEXT} what is meant, without quotes
 * @param at position in the expression, from 0
 */
record Token(Kind kind, String text, int at) {

  enum Kind {
    /** A keyword or an operator. */
    WORD,
    NAME,
    TEXT,
    WHOLE,
    REAL,
    END
  }

  /** The keyword in capitals, or the operator; empty for everything else. */
  String word() {
    return kind == Kind.WORD ? text.toUpperCase(Locale.ROOT) : "";
  }

  /** For messages to people. */
  String shown() {
    return switch (kind) {
      case END -> "the end";
      case TEXT -> "'" + FilterSyntaxException.shortened(text) + "'";
      default -> FilterSyntaxException.shortened(text);
    };
  }
}
