package io.escrowmq.json;

import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.time.LocalDate;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Refuses a value that the mapper has forced into a type which cannot hold it. Stateless. */
final class ScalarCheck {
  private static final Set<Class<?>> INTEGERS =
      Set.of(Long.class, Integer.class, BigInteger.class, Number.class);
  private static final Set<Class<?>> OTHERS =
      Set.of(Short.class, Byte.class, Double.class, Float.class, Boolean.class, Character.class);
  private static final Pattern DATE_WITH_TIME = Pattern.compile("[0-9-]+T[0:.]*[1-9].*");

  /** The tolerated error of a float or double: an amount of money must not change by a cent. */
  private static final BigDecimal MAX_ERROR = new BigDecimal("0.000001");

  /** The tolerated error of a measurement, which has more decimal places than any currency. */
  private static final BigDecimal MAX_MEASUREMENT_ERROR = new BigDecimal("0.005");

  private static final int MAX_CURRENCY_SCALE = 4;

  /** A double keeps every decimal number of this many digits. */
  private static final int EXACT_DOUBLE_DIGITS = 15;

  private ScalarCheck() {}

  /** The application's own deserializer of a number is not checked, because it may convert. */
  static boolean appliesTo(Class<?> type, boolean standard) {
    return type == LocalDate.class
        || (standard && (holdsIntegers(type) || OTHERS.contains(boxed(type))));
  }

  /** Whether the mapper reads each JSON integer into the type exactly, or else fails. */
  static boolean holdsIntegers(Class<?> type) {
    return INTEGERS.contains(boxed(type));
  }

  /** Whether the mapper reads the elements of this array without their own deserializer. */
  static boolean isArrayOfNumbers(Class<?> type) {
    return type.getComponentType().isPrimitive() && type != byte[].class && type != char[].class;
  }

  static Class<?> boxed(Class<?> type) {
    return type.isArray()
        ? boxed(type.getComponentType()).arrayType()
        : MethodType.methodType(type).wrap().returnType();
  }

  /** Returns the initial value of a field. {@link MemberCheck} decides whether that may stay. */
  static @Nullable Object zeroOf(Class<?> type) {
    return Array.get(Array.newInstance(type, 1), 0);
  }

  static <T extends @Nullable Object> T checked(String text, T value) {
    boolean kept =
        switch (value) {
          case Boolean _ -> !text.matches("-?\\d+") || text.matches("[01]");
          case LocalDate _ -> !DATE_WITH_TIME.matcher(text).matches();
          case Double it when text.length() <= EXACT_DOUBLE_DIGITS && it != 0 && !it.isInfinite() ->
              true;
          case Number number -> !text.isBlank() && isKept(text.strip(), number);
          case null, default -> true;
        };
    if (!kept && value != null) {
      throw new PayloadException(
          "a %s cannot hold the value. Use a type that can, such as BigDecimal for a fraction",
          value.getClass().getSimpleName());
    }
    return value;
  }

  private static boolean isKept(String text, Number value) {
    boolean approximate = value instanceof Double || value instanceof Float;
    if (approximate && !Double.isFinite(value.doubleValue())) {
      return text.matches("NaN|[+-]?(INF|Infinity)");
    }
    BigDecimal sent = new BigDecimal(text);
    BigDecimal error = sent.subtract(new BigDecimal(value.toString()), MathContext.DECIMAL64).abs();
    BigDecimal tolerated = sent.scale() > MAX_CURRENCY_SCALE ? MAX_MEASUREMENT_ERROR : MAX_ERROR;
    return error.signum() == 0 || (approximate && error.compareTo(tolerated) < 0);
  }
}
