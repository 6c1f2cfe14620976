package io.escrowmq.sql;

import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A scalar function that scripts can call. The function must be thread-safe and free of side
 * effects, because it may be called more than once for a row.
 *
 * <p>Values are {@code String}, {@code Boolean}, {@code Long} for all integer types, {@code
 * BigDecimal}, {@code Double}, {@code Instant}, {@code LocalDate} and {@code byte[]}; NULL is null.
 */
public interface SqlFunction {
  /**
   * Returns the function's name, which is case-insensitive and must differ from the names of
   * built-in functions.
   */
  String name();

  /**
   * Returns the scalar SQL types of the parameters, such as {@code STRING} or {@code
   * DECIMAL(12,2)}.
   */
  List<String> parameterTypes();

  /** Returns the scalar SQL type of the result. A result that would need rounding is an error. */
  String resultType();

  /**
   * Computes the result. Called even if arguments are NULL. An exception fails the row, which is
   * then handled as the script's {@code on-error} setting specifies.
   */
  @Nullable Object apply(List<@Nullable Object> arguments);

  /** Returns a function with the given declaration. */
  static SqlFunction of(
      String name,
      List<String> parameterTypes,
      String resultType,
      Function<List<@Nullable Object>, @Nullable Object> body) {
    record Declared(
        String name,
        List<String> parameterTypes,
        String resultType,
        Function<List<@Nullable Object>, @Nullable Object> body)
        implements SqlFunction {
      @Override
      public @Nullable Object apply(List<@Nullable Object> arguments) {
        return body.apply(arguments);
      }
    }
    return new Declared(name, List.copyOf(parameterTypes), resultType, body);
  }
}
