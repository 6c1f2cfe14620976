package io.escrowmq.broker.filter;

import io.escrowmq.broker.filter.Expression.Condition;
import io.escrowmq.broker.filter.Expression.Flag;
import io.escrowmq.broker.filter.Expression.Negation;
import io.escrowmq.broker.filter.Expression.Property;
import io.escrowmq.broker.filter.Expression.Real;
import io.escrowmq.broker.filter.Expression.Text;
import io.escrowmq.broker.filter.Expression.Truth;
import io.escrowmq.broker.filter.Expression.Whole;

/**
 * Validates operands at parse time (source of the rules: Apache RocketMQ 5.x, {@code filter/.../ComparisonExpression} and {@code ConstantExpression}).
 */
final class Operands {

  private Operands() {}

  static Condition condition(Expression expression, int at) {
    return switch (expression) {
      case Condition condition -> condition;
      case Property property -> new Flag(property);
      case Text _, Whole _, Real _, Negation _ ->
          throw new FilterSyntaxException(
              at,
              "expected a condition, but found a value",
              "Use the value in a comparison, for example a = 5.");
    };
  }

  /**
   * Rejects NULL as an operand of {@code =} or {@code <>}.
   */
  static void checkEqual(Expression operand, int at) {
    if (operand instanceof Truth truth && truth.verdict() == Verdict.UNKNOWN) {
      throw new FilterSyntaxException(at, "NULL cannot be compared with = or <>", "Write IS NULL or IS NOT NULL.");
    }
  }

  /**
   * Rejects a comparison of TRUE or FALSE with a string or an unsigned number literal.
   */
  static void checkComparable(Expression left, Expression right, int at) {
    boolean constant =
        switch (right) {
          case Text _ -> true;
          case Whole whole -> !whole.signed();
          case Real real -> !real.signed();
          case Property _, Negation _, Condition _ -> false;
        };
    if (left instanceof Truth && constant) {
      throw new FilterSyntaxException(
          at, "TRUE and FALSE cannot be compared with a number or a string", "Compare a property with them.");
    }
  }

  /**
   * Rejects operands that cannot be ordered: string literals and conditions.
   */
  static void checkOrdered(Expression operand, String operator, int at) {
    switch (operand) {
      case Text text ->
          throw new FilterSyntaxException(
              at,
              operator
                  + " compares numbers, not the string '"
                  + FilterSyntaxException.shortened(text.value())
                  + "'",
              "Remove the quotes, or compare with =, <> or IN.");
      case Condition _ ->
          throw new FilterSyntaxException(
              at,
              operator + " compares numbers, not a condition",
              "NOT and a preceding comparison have higher precedence: add parentheses, for" + " example NOT (a > 5).");
      case Property _, Whole _, Real _, Negation _ -> {
        // These operands are numbers or may evaluate to numbers.
      }
    }
  }

  /**
   * Rejects BETWEEN with constant bounds that form an empty range.
   */
  static void checkBounds(Expression low, Expression high, int at) {
    if (isUnsigned(low) && isUnsigned(high) && Numbers.compare((Value) high, (Value) low) < 0) {
      throw new FilterSyntaxException(
          at, "the lower bound is greater than the upper bound", "Write BETWEEN 1 AND 5, not 5 AND 1.");
    }
  }

  /**
   * Parses an integer literal as 32 bits if it fits, otherwise as 64 bits.
   */
  static Whole whole(Token token) {
    try {
      long value = Long.parseLong(token.text());
      return new Whole(value, value > Integer.MAX_VALUE, false);
    } catch (NumberFormatException e) {
      throw new FilterSyntaxException(
          token.at(),
          "the number " + token.shown() + " is above " + Long.MAX_VALUE,
          "Write a smaller number, or a number with a fraction or an exponent.");
    }
  }

  /**
   * Parses a number with a fraction or an exponent.
   */
  static Real real(Token token) {
    double value = Double.parseDouble(token.text());
    if (Double.isInfinite(value)) {
      throw new FilterSyntaxException(
          token.at(),
          "the number " + token.shown() + " is above " + Double.MAX_VALUE,
          "Write a smaller number.");
    }
    if (value == 0 && hasDigitAboveZero(token.text())) {
      throw new FilterSyntaxException(
          token.at(),
          "the number " + token.shown() + " is below " + Double.MIN_VALUE,
          "Write a larger number, or 0.");
    }
    return new Real(value, false);
  }

  private static boolean hasDigitAboveZero(String number) {
    for (int i = 0; i < number.length() && Character.toLowerCase(number.charAt(i)) != 'e'; i++) {
      if (number.charAt(i) >= '1' && number.charAt(i) <= '9') {
        return true;
      }
    }
    return false;
  }

  private static boolean isUnsigned(Expression bound) {
    return switch (bound) {
      case Whole whole -> !whole.signed();
      case Real real -> !real.signed();
      default -> false;
    };
  }
}
