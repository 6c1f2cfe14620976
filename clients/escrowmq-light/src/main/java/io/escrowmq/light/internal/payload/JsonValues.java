package io.escrowmq.light.internal.payload;

import io.escrowmq.light.internal.JsonElement;
import java.math.BigDecimal;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Decides which Java types can hold a JSON value. Stateless. */
final class JsonValues {

  private static final Pattern NUMBER =
      Pattern.compile("-?[0-9]{1,1000}(\\.[0-9]{1,1000})?([eE][+-]?[0-9]{1,4})?");

  /** No currency of ISO 4217 has more decimal places. */
  private static final int MAX_MONEY_SCALE = 4;

  private static final BigDecimal HALF_A_CENT = new BigDecimal("0.005");

  private JsonValues() {}

  /** Parses a number, which may be in quotes. */
  static Optional<BigDecimal> number(@Nullable String json) {
    return Optional.ofNullable(json)
        .map(text -> text.startsWith("\"") ? text.substring(1, text.length() - 1) : text)
        .filter(text -> NUMBER.matcher(text).matches())
        .map(BigDecimal::new);
  }

  /**
   * Whether the type of the value holds the number, so that only the application's code can have
   * changed it.
   *
   * @param json the text of the number
   */
  static boolean holds(@Nullable Object value, BigDecimal sent, String json) {
    if (value instanceof Double || value instanceof Float) {
      String nearest =
          value instanceof Float
              ? Float.toString(sent.floatValue())
              : Double.toString(sent.doubleValue());
      // A measured or computed number has more digits than an amount of money, and may be rounded.
      BigDecimal tolerance =
          sent.stripTrailingZeros().scale() > MAX_MONEY_SCALE ? HALF_A_CENT : BigDecimal.ZERO;
      return number(nearest)
          .filter(it -> it.subtract(sent).abs().compareTo(tolerance) <= 0)
          .isPresent();
    }
    if (value instanceof Long || value instanceof Integer) {
      return json.replace("\"", "").equals(Long.toString(sent.longValue()));
    }
    return value instanceof BigDecimal;
  }

  /** Returns the JSON object whose members have these names and JSON values. */
  static String objectOf(Map<String, String> members) {
    return members.entrySet().stream()
        .map(it -> JsonElement.quote(it.getKey()) + ":" + it.getValue())
        .collect(Collectors.joining(",", "{", "}"));
  }

  /** Whether only the unit differs, as between 19.90 and 1990. */
  static boolean haveEqualDigits(BigDecimal sent, BigDecimal read) {
    return sent.stripTrailingZeros()
        .unscaledValue()
        .equals(read.stripTrailingZeros().unscaledValue());
  }
}
