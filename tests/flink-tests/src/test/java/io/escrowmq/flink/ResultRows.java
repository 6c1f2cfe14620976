package io.escrowmq.flink;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Prints the rows of both engines in one form. Numbers compare by value, because the engines derive
 * different scales.
 */
final class ResultRows {
  private ResultRows() {}

  static String text(List<?> values) {
    return values.stream().map(ResultRows::valueText).collect(Collectors.joining(" | "));
  }

  private static String valueText(Object value) {
    if (value instanceof LocalDateTime time) {
      return time.toInstant(ZoneOffset.UTC).toString();
    }
    return value instanceof BigDecimal number
        ? number.stripTrailingZeros().toPlainString()
        : String.valueOf(value);
  }

  static void assertEqual(String query, List<String> actual, List<String> ofFlink) {
    assertThat(actual)
        .withFailMessage(() ->
            "%s has %s rows, and %s on Flink.%nOnly here: %s%nOnly on Flink: %s"
                .formatted(
                    query,
                    actual.size(),
                    ofFlink.size(),
                    firstSurplus(actual, ofFlink),
                    firstSurplus(ofFlink, actual)))
        .isEqualTo(ofFlink);
    System.out.printf("%s has the same %s rows%n", query, actual.size());
  }

  private static List<String> firstSurplus(List<String> rows, List<String> others) {
    List<String> surplus = new ArrayList<>(rows);
    others.forEach(surplus::remove);
    return surplus.stream().limit(5).toList();
  }
}
