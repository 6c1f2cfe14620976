package io.escrowmq.broker.filter;

import io.escrowmq.broker.filter.FilterExpression.DecimalValue;
import io.escrowmq.broker.filter.FilterExpression.IntegerValue;
import io.escrowmq.broker.filter.FilterExpression.Text;

/**
 * Compares numbers with numbers and with strings. As in Apache RocketMQ 5.x ({@code
 * filter/.../ComparisonExpression}), the other operand determines how a string is parsed: as a
 * 32-bit integer when compared with a 32-bit integer, as a 64-bit integer when compared with a
 * 64-bit integer, and as a Java {@code double} when compared with any other number or with another
 * string.
 */
final class NumericComparison {

  /** The result when the operands cannot be compared. */
  static final int FAILED = Integer.MIN_VALUE;

  private static final int RADIX = 10;

  /**
   * The result of {@link #parseNegated} for an invalid number. A valid result is zero or negative,
   * so it cannot be confused with this value.
   */
  private static final long NO_NUMBER = 1;

  private NumericComparison() {}

  /**
   * Returns a negative number, zero or a positive number as left is less than, equal to or greater
   * than right, or {@link #FAILED}. Truth values are not numbers.
   */
  static int compare(FilterValue left, FilterValue right) {
    return switch (left) {
      case Text text -> compareText(text.value(), right);
      case IntegerValue integerValue ->
          switch (right) {
            case IntegerValue other -> Long.compare(integerValue.value(), other.value());
            case DecimalValue other -> Double.compare((double) integerValue.value(), other.value());
            case Text text -> opposite(compareText(text.value(), integerValue));
            case TruthValue _ -> FAILED;
          };
      case DecimalValue decimalValue ->
          switch (right) {
            case IntegerValue other -> Double.compare(decimalValue.value(), (double) other.value());
            case DecimalValue other -> Double.compare(decimalValue.value(), other.value());
            case Text text -> opposite(compareText(text.value(), decimalValue));
            case TruthValue _ -> FAILED;
          };
      case TruthValue _ -> FAILED;
    };
  }

  private static int compareText(String text, FilterValue right) {
    return switch (right) {
      case IntegerValue integerValue -> compareInteger(text, integerValue);
      case DecimalValue decimalValue ->
          mayBeNumber(text) ? compareDecimal(text, decimalValue.value()) : FAILED;
      case Text other -> compareTexts(text, other.value());
      case TruthValue _ -> FAILED;
    };
  }

  private static int opposite(int sign) {
    return sign == FAILED ? FAILED : -sign;
  }

  /**
   * Parses the string as parseInt or parseLong would, but without exceptions, and compares it with
   * the integer.
   */
  private static int compareInteger(String text, IntegerValue integerValue) {
    boolean minus = text.startsWith("-");
    int start = minus || text.startsWith("+") ? 1 : 0;
    long lowest = integerValue.wide() ? Long.MIN_VALUE : Integer.MIN_VALUE;
    long value = parseNegated(text, start, minus ? lowest : lowest + 1);
    return value == NO_NUMBER ? FAILED : Long.compare(minus ? value : -value, integerValue.value());
  }

  /**
   * Parses the digits as a negative number, because the negative range is larger than the positive
   * range by one. Returns {@link #NO_NUMBER} if the digits are invalid or the result is below
   * {@code limit}.
   */
  private static long parseNegated(String text, int start, long limit) {
    if (start == text.length()) {
      return NO_NUMBER;
    }
    long value = 0;
    for (int i = start; i < text.length(); i++) {
      int digit = Character.digit(text.charAt(i), RADIX);
      if (digit < 0 || value < limit / RADIX || value * RADIX < limit + digit) {
        return NO_NUMBER;
      }
      value = value * RADIX - digit;
    }
    return value;
  }

  private static int compareTexts(String left, String right) {
    if (!mayBeNumber(left) || !mayBeNumber(right)) {
      return FAILED;
    }
    try {
      return Double.compare(Double.parseDouble(left), Double.parseDouble(right));
    } catch (NumberFormatException e) {
      return FAILED;
    }
  }

  private static int compareDecimal(String text, double value) {
    try {
      return Double.compare(Double.parseDouble(text), value);
    } catch (NumberFormatException e) {
      return FAILED;
    }
  }

  /** A fast pre-check that avoids an exception for most non-numeric strings. */
  private static boolean mayBeNumber(String text) {
    int at = 0;
    while (at < text.length() && text.charAt(at) <= ' ') {
      at++;
    }
    if (at == text.length()) {
      return false;
    }
    return switch (text.charAt(at)) {
      case '0', '1', '2', '3', '4', '5', '6', '7', '8', '9', '+', '-', '.' -> true;
      // Java parses NaN and Infinity as numbers.
      case 'N', 'I' -> true;
      default -> false;
    };
  }
}
