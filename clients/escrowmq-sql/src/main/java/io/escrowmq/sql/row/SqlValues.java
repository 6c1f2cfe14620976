package io.escrowmq.sql.row;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Instant;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.type.SqlTypeName;

/**
 * Compares values and checks their ranges. A failed check throws {@link IllegalArgumentException}.
 */
public final class SqlValues {
  public static final int MAX_TEXT_LENGTH = 1 << 20;
  private static final int MAX_QUOTED_LENGTH = 60;

  private SqlValues() {}

  /**
   * Compares two values of the same {@code ValueKind}, which must not be ARRAY, MAP or ROW. Strings
   * compare by code point.
   */
  @SuppressWarnings("unchecked")
  public static int compare(Object left, Object right) {
    if (left instanceof Instant || right instanceof Instant) {
      return Timestamps.instant(left).compareTo(Timestamps.instant(right));
    }
    return left instanceof String text
        ? compareText(text, (String) right)
        : ((Comparable<Object>) left).compareTo(right);
  }

  private static int compareText(String left, String right) {
    for (int i = 0; i < Math.min(left.length(), right.length()); i++) {
      if (left.charAt(i) != right.charAt(i)) {
        return Integer.compare(left.codePointAt(i), right.codePointAt(i));
      }
    }
    return left.length() - right.length();
  }

  public static BigDecimal toDecimal(Object number) {
    if (number instanceof Long integer) {
      return BigDecimal.valueOf(integer);
    }
    return number instanceof Double floating ? BigDecimal.valueOf(floating) : (BigDecimal) number;
  }

  public static long integer(long value, RelDataType type) {
    boolean fits =
        switch (type.getSqlTypeName()) {
          case TINYINT -> value == (byte) value;
          case SMALLINT -> value == (short) value;
          case INTEGER -> value == (int) value;
          default -> true;
        };
    if (!fits) {
      throw outOfRange(value, type);
    }
    return value;
  }

  /** Converts a number to an integer or decimal type, and fails if that would change the number. */
  public static Object exact(BigDecimal value, RelDataType type) {
    if (value.scale() > type.getScale() && value.stripTrailingZeros().scale() > type.getScale()) {
      throw new IllegalArgumentException(
          quote(value)
              + " has more decimal places than "
              + SqlTypes.name(type)
              + "; declare a DECIMAL with a larger scale");
    }
    return rounded(value, type);
  }

  /** Converts a number to an integer or decimal type, rounding half away from zero. */
  public static Object rounded(BigDecimal value, RelDataType type) {
    // Scaling a number such as 1e999999999 would take minutes, so the magnitude is checked first.
    long digits = value.signum() == 0 ? 0 : (long) value.precision() - value.scale();
    if (digits > SqlTypes.MAX_PRECISION) {
      throw outOfRange(value, type);
    }
    BigDecimal scaled =
        (digits < -SqlTypes.MAX_PRECISION ? BigDecimal.ZERO : value)
            .setScale(type.getScale(), RoundingMode.HALF_UP);
    boolean isDecimal = type.getSqlTypeName() == SqlTypeName.DECIMAL;
    if (isDecimal
        ? scaled.precision() > type.getPrecision()
        : scaled.unscaledValue().bitLength() >= Long.SIZE) {
      throw outOfRange(value, type);
    }
    return isDecimal ? scaled : Long.valueOf(integer(scaled.longValue(), type));
  }

  /** Rejects infinity and NaN, which JSON cannot hold, and turns negative zero into zero. */
  public static double finite(double value) {
    if (!Double.isFinite(value)) {
      throw new IllegalArgumentException("the result is undefined or out of range for DOUBLE");
    }
    return value + 0.0;
  }

  /** Checks the length of a string before the string is built. */
  public static void checkTextLength(long length) {
    if (length > MAX_TEXT_LENGTH) {
      throw new IllegalArgumentException(
          "a string would have more than "
              + MAX_TEXT_LENGTH
              + " characters; shorten its parts with SUBSTRING");
    }
  }

  /** Checks a string against the length of a CHAR(n) or VARCHAR(n). */
  public static String varchar(String text, RelDataType type) {
    int max = type.getPrecision();
    if (max >= 0 && text.codePointCount(0, text.length()) > max) {
      throw new IllegalArgumentException(
          quote(text) + " is longer than " + max + " characters; declare the column as STRING");
    }
    return text;
  }

  /** Returns a value in single quotes for an error message, truncated to 60 characters. */
  public static String quote(Object value) {
    String text = value.toString();
    return "'"
        + (text.length() > MAX_QUOTED_LENGTH ? text.substring(0, MAX_QUOTED_LENGTH) + "..." : text)
        + "'";
  }

  private static IllegalArgumentException outOfRange(Object value, RelDataType type) {
    return new IllegalArgumentException(
        quote(value) + " is out of range for " + SqlTypes.name(type) + "; use a wider type");
  }
}
