package io.escrowmq.flink;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/**
 * The inputs of {@link RandomQuery}. Times are multiples of 500 ms, so that many rows lie on a
 * bound.
 */
final class RandomTables {
  private static final String COLUMNS = "k STRING, n BIGINT, d DECIMAL(12,2)";

  private RandomTables() {}

  /**
   * Returns {@code a}, whose times are distinct; {@code b}, whose times repeat; and the versioned
   * table {@code rates}.
   */
  static List<InputTable> of(Random random) {
    return List.of(
        new InputTable("a", COLUMNS, rows(random, 90, 1, false)),
        new InputTable("b", COLUMNS, rows(random, 110, 0, false)),
        new InputTable(
            "rates", COLUMNS + ", PRIMARY KEY (k) NOT ENFORCED", rows(random, 30, 4, true)));
  }

  private static List<InputTable.InputRow> rows(
      Random random, int count, int minStep, boolean keyed) {
    List<InputTable.InputRow> rows = new ArrayList<>();
    long timeMs = InputTable.START_MS;
    for (int i = 0; i < count; i++) {
      timeMs += 500L * (minStep + random.nextInt(random.nextInt(25) == 0 ? 30 : 3));
      String key = "k" + random.nextInt(4);
      String members =
          "'k':%s,'n':%s,'d':%s"
              .formatted(
                  keyed ? "'" + key + "'" : orNull(random, "'" + key + "'"),
                  orNull(random, random.nextInt(20) - 4),
                  orNull(random, BigDecimal.valueOf(random.nextInt(10_000) - 1_000, 2)));
      rows.add(
          new InputTable.InputRow(
              keyed ? key : "", timeMs, timeMs + random.nextInt(InputTable.GRACE_MS - 1), members));
    }
    rows.sort(Comparator.comparingLong(InputTable.InputRow::arrivalMs));
    return rows;
  }

  private static String orNull(Random random, Object value) {
    return random.nextInt(12) == 0 ? "null" : value.toString();
  }
}
