package io.escrowmq.broker.filter;

import java.math.BigDecimal;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads the numbers of filters and searches as exact decimals. */
public final class DecimalNumbers {

  /**
   * The syntax of a number. The limits bound the cost of parsing. {@link BigDecimal#compareTo}
   * compares magnitudes first, so it never expands an exponent beyond the number of digits.
   */
  public static final String SYNTAX =
      "[+-]?(?:\\d{1,200}+(?:\\.\\d{0,200}+)?+|\\.\\d{1,200}+)(?:[eE][+-]?\\d{1,4}+)?+";

  private static final Pattern NUMBER = Pattern.compile(SYNTAX);

  private DecimalNumbers() {}

  /** Returns empty unless the text, without surrounding whitespace, has the {@link #SYNTAX}. */
  public static Optional<BigDecimal> parse(String text) {
    String number = text.strip();
    return NUMBER.matcher(number).matches()
        ? Optional.of(new BigDecimal(number))
        : Optional.empty();
  }
}
