package io.escrowmq.flink;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;

/**
 * A chain of views and a final query, drawn from a seed. Each view has the columns {@code k},
 * {@code n}, {@code d} and the event time {@code ts}. The result does not depend on the order of
 * rows with equal times, and avoids the documented differences from Flink.
 */
final class RandomQuery {
  private static final View A = new View("a", true);
  private static final View B = new View("b", false);

  final List<String> views = new ArrayList<>();
  final String query;
  private final Random random;

  /** {@code distinctTimes} is true if the rows of each key have distinct times. */
  private record View(String name, boolean distinctTimes) {
    @Override
    public String toString() {
      return name;
    }
  }

  RandomQuery(Random random) {
    this.random = random;
    View input = table();
    for (int depth = random.nextInt(4); depth > 0; depth--) {
      input = next(input);
    }
    query = last(input);
  }

  private View table() {
    return random.nextInt(3) == 0 ? B : A;
  }

  private String oneOf(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private String seconds(int min, int max) {
    return "INTERVAL '" + (min + random.nextInt(max - min + 1)) + "' SECOND";
  }

  private View view(String select, boolean distinctTimes) {
    View view = new View("v" + views.size(), distinctTimes);
    views.add("CREATE VIEW " + view + " AS " + select);
    return view;
  }

  private View next(View input) {
    boolean distinct = input.distinctTimes();
    return switch (random.nextInt(distinct ? 9 : 6)) {
      case 0 -> view(filter(input), distinct);
      case 1 ->
          view(
              "SELECT k, n, d, ts FROM %s UNION ALL SELECT k, n, d, ts FROM %s"
                  .formatted(input, table()),
              false);
      case 2 ->
          view(
              "SELECT k, %s AS n, %s AS d, window_time AS ts FROM %s GROUP BY k, window_start, window_end, window_time"
                  .formatted(integerAggregate(), decimalAggregate(), window().apply(input)),
              true);
      case 3 ->
          view(
              over(input, "RANGE BETWEEN " + oneOf(seconds(1, 12), seconds(1, 3), "UNBOUNDED")),
              distinct);
      case 4 ->
          view(
              "SELECT l.k, r.n, l.d, %s.ts FROM %s"
                  .formatted(oneOf("l", "r"), intervalJoin(input, "")),
              false);
      case 5 ->
          view(
              "SELECT l.k, l.n, r.d, l.ts FROM %s l %s JOIN rates FOR SYSTEM_TIME AS OF l.ts AS r ON l.k = r.k%s"
                  .formatted(input, oneOf("", "LEFT"), oneOf("", " AND l.n <= r.n")),
              distinct);
      case 6 -> view(over(input, "ROWS BETWEEN " + oneOf("1", "3", "UNBOUNDED")), true);
      // Flink turns a NULL from LAG into -1 if LAG has a default, so that argument is never NULL.
      case 7 ->
          view(
              "SELECT k, %s OVER (PARTITION BY k ORDER BY ts) AS n, d, ts FROM %s"
                  .formatted(
                      oneOf("LAG(n)", "LAG(n, 2)", "LAG(COALESCE(n, 0), 3, CAST(7 AS BIGINT))"),
                      input),
              true);
      default -> view(ranked("k, n, d, ts", input.name(), "k, n", "ts", "= 1"), true);
    };
  }

  private String filter(View input) {
    return "SELECT k, %s AS n, %s AS d, ts FROM %s WHERE %s"
        .formatted(
            oneOf(
                "n + 1",
                "MOD(n, 5)",
                "n / 3",
                "COALESCE(n, 0)",
                "CASE WHEN d > 40 THEN n ELSE -n END"),
            oneOf("d", "ABS(d)", "ROUND(d, 1)", "CAST(d AS DECIMAL(14,1))"),
            input,
            oneOf(
                "n > 2 OR d < 30",
                "k <> 'k1'",
                "n NOT IN (3, 4)",
                "d IS NOT NULL",
                "NOT (n BETWEEN 5 AND 8)",
                "k LIKE 'k%'"));
  }

  private String integerAggregate() {
    return oneOf("COUNT(*)", "COUNT(n)", "SUM(n)", "MIN(n)", "MAX(n)", "COUNT(DISTINCT n)");
  }

  private String decimalAggregate() {
    return oneOf("SUM(d)", "MIN(d)", "MAX(d)");
  }

  private Function<View, String> window() {
    String kind = oneOf("TUMBLE", "HOP");
    String sizes = kind.equals("HOP") ? seconds(2, 3) + ", " + seconds(6, 6) : seconds(2, 10);
    return input -> "TABLE(%s(TABLE %s, DESCRIPTOR(ts), %s))".formatted(kind, input, sizes);
  }

  private String over(View input, String frame) {
    return "SELECT k, %s OVER w AS n, %s OVER w AS d, ts FROM %s WINDOW w AS (PARTITION BY k ORDER BY ts %s PRECEDING AND CURRENT ROW)"
        .formatted(integerAggregate(), decimalAggregate(), input, frame);
  }

  private String intervalJoin(View input, String kind) {
    String bounds =
        oneOf(
            "r.ts BETWEEN l.ts - %s AND l.ts + %s".formatted(seconds(0, 3), seconds(1, 3)),
            "l.ts < r.ts AND r.ts - %s < l.ts".formatted(seconds(2, 5)),
            "l.ts >= r.ts + %s AND l.ts <= r.ts + %s".formatted(seconds(1, 2), seconds(3, 6)));
    return "%s l %s JOIN %s r ON l.k = r.k AND %s%s"
        .formatted(
            input,
            kind,
            table(),
            bounds,
            oneOf("", " AND l.n <> r.n", " AND r.d > 20", " AND l.n > 1"));
  }

  private static String ranked(
      String columns, String from, String partition, String order, String limit) {
    return "SELECT %s FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY %s ORDER BY %s) AS place FROM %s) WHERE place %s"
        .formatted(columns, partition, order, from, limit);
  }

  /** Returns rows with their windows, either aggregated or not. */
  private String windowed(String table) {
    return random.nextBoolean()
        ? "(SELECT k, n, window_start, window_end FROM %s)".formatted(table)
        : "(SELECT k, %s AS n, window_start, window_end FROM %s GROUP BY k, window_start, window_end)"
            .formatted(integerAggregate(), table);
  }

  private String last(View input) {
    Function<View, String> window = window();
    String join = oneOf("", "LEFT", "RIGHT", "FULL");
    String order = oneOf("n", "n DESC", "n DESC NULLS FIRST", "n NULLS LAST");
    return switch (random.nextInt(input.distinctTimes() ? 11 : 8)) {
      case 0 -> "SELECT k, n, d, ts FROM " + next(input);
      case 1 ->
          "SELECT l.k, l.n, l.d, r.k AS rk, r.n AS rn, r.d AS rd FROM " + intervalJoin(input, join);
      case 2 ->
          "SELECT l.k, l.n, l.window_end, r.n AS rn, r.window_start FROM %s l %s JOIN %s r ON l.k = r.k AND l.window_start = r.window_start AND l.window_end = r.window_end%s"
              .formatted(
                  windowed(window.apply(input)),
                  join,
                  windowed(window.apply(table())),
                  oneOf("", " AND l.n < r.n"));
      case 3 ->
          ranked(
              "k, n, window_start, place",
              windowed(window.apply(input)),
              "window_start, window_end",
              order + ", k",
              oneOf("<= 2", "< 4", "= 1"));
      case 4 -> ranked("k, n, d, place", input.name(), "k", order + ", d", oneOf("<= 3", "= 1"));
      case 5 ->
          "SELECT k, %s AS n, %s AS d, COUNT(*) FILTER (WHERE n > 5) AS high FROM %s GROUP BY k"
              .formatted(integerAggregate(), decimalAggregate(), input);
      case 6 ->
          "SELECT k, window_start, window_end, %s AS n FROM TABLE(SESSION(TABLE %s PARTITION BY k, DESCRIPTOR(ts), %s)) GROUP BY k, window_start, window_end"
              .formatted(integerAggregate(), input, seconds(1, 6));
      case 7 ->
          "SELECT window_end, %s AS n FROM %s GROUP BY window_start, window_end"
              .formatted(integerAggregate(), windowed(window.apply(input)));
      case 8 -> ranked("k, n, d", input.name(), "k", "ts DESC", "= 1");
      default -> pattern(input);
    };
  }

  /** The last variable excludes the one before it, because Flink does not backtrack into a loop. */
  private String pattern(View input) {
    return "SELECT * FROM %s MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts MEASURES FIRST(X.n) AS head, SUM(X.n) AS total, Y.d AS tail AFTER MATCH SKIP %s PATTERN (X%s Y) WITHIN %s DEFINE X AS X.n < 7, Y AS Y.n >= 7)"
        .formatted(
            input,
            oneOf("PAST LAST ROW", "TO NEXT ROW"),
            oneOf("", "+", "{2}", "{2,}"),
            seconds(5, 40));
  }
}
