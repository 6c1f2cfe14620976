package io.escrowmq.broker.filter;

import java.util.Locale;

/**
 * A token of a filter expression.
 *
 * @param text the source text; for {@link Kind#TEXT}, the unescaped string without quotes
 * @param position the zero-based position in the expression
 */
record FilterToken(Kind kind, String text, int position) {

  enum Kind {
    /** A keyword or an operator. */
    WORD,
    NAME,
    TEXT,
    NUMBER,
    END
  }

  /** Returns the keyword in upper case or the operator, or an empty string for any other token. */
  String word() {
    return kind == Kind.WORD ? text.toUpperCase(Locale.ROOT) : "";
  }

  /** Returns the token as shown in error messages. */
  String displayText() {
    return switch (kind) {
      case END -> "the end";
      case TEXT -> "'" + FilterSyntaxException.shortened(text) + "'";
      default -> FilterSyntaxException.shortened(text);
    };
  }
}
