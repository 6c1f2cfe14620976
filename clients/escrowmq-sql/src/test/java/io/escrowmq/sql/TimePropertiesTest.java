package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A step keeps the windows and the order of its rows, or the step that needs them is reported. */
class TimePropertiesTest {
  private static final String VIEWS =
      expand(
          """
          SET 'table.local-time-zone' = 'UTC'; CREATE VIEW w AS SELECT * FROM TUMBLE(TABLE a, DESCRIPTOR(ts), INTERVAL '1' MINUTE);
          CREATE VIEW firsts AS SELECT * FROM w QUALIFY ROW_NUMBER() OVER (PARTITION BY $W, n ORDER BY ts) = 1;
          CREATE VIEW totals AS SELECT k, $W, window_time, SUM(n) AS total FROM w GROUP BY k, $W, window_time;
          """);

  private static String expand(String sql) {
    return sql.replace("$W", "window_start, window_end")
        .replace("$SAME", "l.window_start = r.window_start AND l.window_end = r.window_end")
        .replace("$HOURS", "DESCRIPTOR(wt), INTERVAL '1' HOUR");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "(SELECT *, ROW_NUMBER() OVER (PARTITION BY $W, n ORDER BY ts) AS r FROM w) WHERE r = 1 GROUP BY $W",
        "(SELECT $W, n FROM w QUALIFY ROW_NUMBER() OVER (PARTITION BY $W, n ORDER BY ts DESC) = 1) GROUP BY $W",
        "(SELECT DISTINCT $W, n, ts FROM w) GROUP BY $W",
        "(SELECT * FROM firsts QUALIFY ROW_NUMBER() OVER (PARTITION BY $W ORDER BY n DESC, ts) <= 50) GROUP BY $W",
        "(SELECT * FROM firsts WHERE n < 5 UNION ALL SELECT * FROM firsts WHERE n >= 5) GROUP BY $W",
        "firsts CROSS JOIN UNNEST(ARRAY[k]) AS u (e) GROUP BY $W",
        "TUMBLE((SELECT n, window_time AS wt, ts FROM firsts), $HOURS) GROUP BY $W",
        "(WITH j AS (SELECT l.* FROM w l JOIN totals r ON $SAME) SELECT * FROM j) GROUP BY $W",
        "(WITH j AS (SELECT l.* FROM firsts l LEFT JOIN rates FOR SYSTEM_TIME AS OF PROCTIME() r ON l.k = r.k) SELECT * FROM j) GROUP BY $W",
        "(WITH p AS (SELECT * FROM w QUALIFY ROW_NUMBER() OVER (PARTITION BY $W ORDER BY ts DESC) = 1) SELECT * FROM p UNION ALL SELECT * FROM firsts WHERE n = 1) GROUP BY $W",
        "firsts GROUP BY ()"
      })
  void firstAndLastValuesGoByTheOriginalEventTime(String source) {
    String query = expand("SELECT FIRST_VALUE(n) AS f, LAST_VALUE(n) AS l FROM " + source);
    List<String> rows =
        new ArrayList<>(IntStream.rangeClosed(1, 20).mapToObj(i -> "x " + i + " " + i).toList());
    Collections.shuffle(rows, TestSeeds.random());
    assertThat(TimedQueryRun.compile(VIEWS, query).defects()).isEmpty();
    assertThat(TimedQueryRun.of(VIEWS, query).send("a", rows.toArray(String[]::new)).finalResults())
        .endsWith("1 20");
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          LAST_VALUE(n) AS v FROM (SELECT DISTINCT $W, n FROM w) GROUP BY $W => selects the WATERMARK column
          LAST_VALUE(n) AS v FROM (SELECT * FROM w QUALIFY ROW_NUMBER() OVER (PARTITION BY $W ORDER BY n) <= 3) GROUP BY $W => same time
          LAST_VALUE(n) AS v FROM w l JOIN totals r ON $SAME GROUP BY l.window_start, l.window_end => same time
          LAST_VALUE(l.n) AS v FROM w l JOIN w r ON $SAME AND l.ts < r.ts GROUP BY l.window_start, l.window_end => interval join
          LAST_VALUE(l.n) AS v FROM firsts l JOIN rates FOR SYSTEM_TIME AS OF PROCTIME() r ON l.k = r.k GROUP BY $W => same time
          LAST_VALUE(total) AS v FROM TUMBLE((SELECT total, window_time AS wt FROM totals), $HOURS) GROUP BY $W => all keys
          k, LAST_VALUE(total) AS v FROM (SELECT * FROM totals UNION ALL SELECT * FROM totals) GROUP BY k => same time
          s, k, LAST_VALUE(total) AS v FROM (SELECT 'a' AS s, * FROM totals UNION ALL (SELECT 'b', * FROM totals UNION ALL SELECT 'a', * FROM totals)) GROUP BY s, k => same time
          LAG(total) OVER (ORDER BY window_time) AS v FROM totals WHERE k = 'x' OR k = 'y' => OVER reads
          LAG(n) OVER (PARTITION BY k ORDER BY window_time) AS v FROM firsts => OVER reads
          LAST_VALUE(total) OVER (ORDER BY window_time) AS v FROM totals => OVER reads
          k, n FROM firsts QUALIFY ROW_NUMBER() OVER (PARTITION BY k ORDER BY window_time DESC) = 1 => OVER reads
          * FROM firsts MATCH_RECOGNIZE (ORDER BY window_time MEASURES p.n AS v AFTER MATCH SKIP PAST LAST ROW PATTERN (p q) WITHIN INTERVAL '1' HOUR DEFINE q AS q.n > p.n) => a pattern reads
          $W, SUM(w.n) AS v FROM w JOIN b ON w.k = b.k AND w.ts = b.ts GROUP BY $W => plain values
          $W, SUM(n) AS v FROM (SELECT $W, n FROM w UNION ALL SELECT $W, total FROM totals) GROUP BY $W => plain values
          s, e, SUM(n) AS v FROM (SELECT n, CAST(window_start AS STRING) AS s, CAST(window_end AS STRING) AS e FROM w) GROUP BY s, e => plain values
          r.window_start, r.window_end, COUNT(*) AS v FROM w l LEFT JOIN totals r ON $SAME GROUP BY r.window_start, r.window_end => plain values
          $W, b.n FROM w JOIN b ON w.k = b.k AND w.ts = b.ts QUALIFY ROW_NUMBER() OVER (PARTITION BY $W ORDER BY b.n) = 1 => PARTITION BY would update
          $W, COUNT(*) AS v FROM w MATCH_RECOGNIZE (PARTITION BY window_start ORDER BY ts MEASURES p.window_end AS window_end AFTER MATCH SKIP PAST LAST ROW PATTERN (p) WITHIN INTERVAL '1' HOUR DEFINE p AS n > 0) GROUP BY $W => plain values
          """)
  void aStepThatNeedsADiscardedPropertyIsADefect(String query, String reason) {
    assertThat(TimedQueryRun.compile(VIEWS, expand("SELECT " + query)).defects())
        .singleElement()
        .asString()
        .contains("line 7,", reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "LAST_VALUE(total) AS v FROM TUMBLE((SELECT k, total, window_time AS wt FROM totals), $HOURS) GROUP BY k, $W",
        "LAG(total) OVER (PARTITION BY k ORDER BY window_time) AS v, SUM(total) OVER (ORDER BY window_time) AS s FROM totals",
        "LAG(total) OVER (ORDER BY window_time) AS v FROM totals WHERE k = 'x' AND total > 0",
        "s, k, LAST_VALUE(total) AS v FROM (SELECT 1 AS s, * FROM totals UNION ALL SELECT 2, * FROM totals) GROUP BY s, k",
        "LAG(n) OVER (ORDER BY window_time, ts) AS v FROM firsts",
        "r.k, LAST_VALUE(l.total) AS v FROM totals l JOIN totals r ON $SAME AND l.k = r.k GROUP BY r.k",
        "LAST_VALUE(k) AS v FROM (SELECT * FROM totals QUALIFY ROW_NUMBER() OVER (PARTITION BY $W ORDER BY total) = 1)",
        "s, k, LAST_VALUE(total) AS v FROM (SELECT 'in' AS s, * FROM totals UNION ALL SELECT 'out', * FROM totals) GROUP BY s, k",
        "LAST_VALUE(n) AS v FROM TUMBLE((SELECT n, ts AS wt FROM b JOIN totals t ON b.k = t.k AND ts = window_time), $HOURS) GROUP BY $W"
      })
  void aDefinedOrderIsAccepted(String query) {
    assertThat(TimedQueryRun.compile(VIEWS, expand("SELECT " + query)).warnings())
        .allMatch(it -> it.contains("neither read nor written"));
  }

  @Test
  void aListFollowsTheSameRuleButMayCollectTotals() {
    String query = expand("SELECT LISTAGG(k, '-') AS v FROM %s GROUP BY $W");
    assertThat(
            TimedQueryRun.of(VIEWS, query.formatted("firsts"))
                .send("a", "z 1 3", "x 2 1", "y 3 2")
                .finalResults())
        .containsExactly("x-y-z");
    assertThat(
            TimedQueryRun.compile(VIEWS, query.formatted(expand("(SELECT DISTINCT k, $W FROM w)")))
                .defects())
        .hasSize(1);
    CompiledScript ofTotals = TimedQueryRun.compile(VIEWS, query.formatted("totals"));
    assertThat(ofTotals.defects()).isEmpty();
    assertThat(ofTotals.warnings()).anyMatch(it -> it.contains("LISTAGG reads"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          k | total FROM totals | 1 | true
          k, e | total FROM totals | 0 | false
          k, s | total FROM totals | 0 | false
          k | n FROM firsts | 0 | true
          v | ROW_NUMBER() OVER (PARTITION BY $W ORDER BY total) AS r FROM totals QUALIFY r <= 3 | 1 | true
          k | SUM(total) OVER (PARTITION BY k ORDER BY window_time) FROM totals | 0 | false
          k | SUM(n) FROM TUMBLE(TABLE a, DESCRIPTOR(ts), INTERVAL '1' HOUR) GROUP BY k, $W | 0 | false
          k, s | SUM(n) FROM CUMULATE(TABLE a, DESCRIPTOR(ts), INTERVAL '1' HOUR, INTERVAL '1' DAY) WHERE ts > window_start GROUP BY k, $W | 1 | true
          """)
  void aKeyThatCouldEndWithAnOlderWindowIsReported(
      String key, String query, int defects, boolean isReported) {
    String table =
        "CREATE TABLE results (k STRING, s TIMESTAMP(3), e TIMESTAMP(3), v BIGINT, PRIMARY KEY ("
            + key
            + ") NOT ENFORCED);";
    CompiledScript script = TimedQueryRun.compile(VIEWS + table, expand("SELECT k, $W, " + query));
    assertThat(script.defects()).hasSize(defects);
    assertThat(script.warnings().stream().anyMatch(it -> it.contains("older window")))
        .isEqualTo(isReported);
  }

  @Test
  void aFinalRankingKeepsTheNewestWindowOfAKey() {
    TimedQueryRun run =
        TimedQueryRun.of(
            VIEWS,
            "SELECT k, total FROM totals QUALIFY ROW_NUMBER() OVER (PARTITION BY k ORDER BY window_end DESC) = 1");
    run.send(
        "a", IntStream.range(0, 12).mapToObj(i -> "x " + i + " " + i * 60).toArray(String[]::new));
    assertThat(run.finalResults()).endsWith("x 11");
  }

  @Test
  void aRankingByOneBoundGetsAWarning() {
    CompiledScript script =
        TimedQueryRun.compile(
            VIEWS,
            "SELECT * FROM totals QUALIFY ROW_NUMBER() OVER (PARTITION BY window_end ORDER BY total) = 1");
    assertThat(script.defects()).isEmpty();
    assertThat(script.warnings())
        .anyMatch(it -> it.startsWith("line 7: PARTITION BY has only a part"));
  }

  @Test
  void aFrameInArrivalOrderIgnoresTheEventTime() {
    TimedQueryRun run =
        TimedQueryRun.of(
            "SELECT FIRST_VALUE(n) OVER w AS f, LAST_VALUE(n) OVER w AS l FROM a WINDOW w AS (ORDER BY PROCTIME() ROWS UNBOUNDED PRECEDING)");
    assertThat(run.send("a", "x 1 9", "x 2 8").finalResults()).containsExactly("1 1", "1 2");
  }

  @Test
  void aFeedThatIsBehindMayPauseIfTheClockIsNotFollowed() {
    TimedQueryRun run =
        TimedQueryRun.of("SET 'follow-clock' = 'false';" + VIEWS, "SELECT total FROM totals");
    run.advanceTo(900)
        .send("a", "x 1 1")
        .advanceTo(930)
        .send("a", "x 2 31")
        .advanceTo(970)
        .send("a", "x 4 71");
    assertThat(run.finalResults()).containsExactly("3");
    assertThat(run.lateRows()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DISTINCT n FROM a | 7,7 | 7,7
          COUNT(*) AS c FROM a | 1,2,3,4,1 | 1,1
          n FROM a QUALIFY ROW_NUMBER() OVER (PARTITION BY k ORDER BY PROCTIME()) = 1 | 7,7 | 7,7
          n FROM a QUALIFY ROW_NUMBER() OVER (ORDER BY n) = 1 | 7,7 | 7,7
          LAG(n, 1, 0) OVER (ORDER BY PROCTIME()) AS p FROM a | 0,7,7,7,0 | 0,0
          """)
  void theKeyOfAnOldRowIsKeptForAWholeLifetime(String query, String ofRepeats, String ofHistory) {
    String setting = "SET 'forget-after' = '1h';";
    TimedQueryRun repeats = TimedQueryRun.of(setting, "SELECT " + query);
    List.of(9_000, 9_010, 9_020).forEach(second -> repeats.advanceTo(second).send("a", "x 7 1"));
    repeats.advanceTo(9_030).send("a", "x 7 9030").advanceTo(13_000).send("a", "x 7 1");
    assertThat(String.join(",", repeats.finalResults())).isEqualTo(ofRepeats);
    TimedQueryRun history = TimedQueryRun.of(setting, "SELECT " + query).advanceTo(9_000);
    assertThat(String.join(",", history.send("a", "x 7 1", "x 7 4000").finalResults()))
        .isEqualTo(ofHistory);
  }

  @ParameterizedTest
  @CsvSource({
    "#, #, paid, 1",
    "+/b, a/#, paid, 1",
    "a/b, a/c, paid, 0",
    "a, a/+, paid, 0",
    "#, #, made, 0"
  })
  void aMessageHasOneEventTime(String firstTags, String secondTags, String column, int defects) {
    String table =
        "CREATE TABLE %s (made TIMESTAMP(3), paid TIMESTAMP(3), WATERMARK FOR %s AS %2$s) WITH ('topic' = 't', 'tags' = '%s');";
    String tables =
        table.formatted("p", "made", firstTags) + table.formatted("q", column, secondTags);
    assertThat(TimedQueryRun.compile(tables, "SELECT * FROM p UNION ALL SELECT * FROM q").defects())
        .hasSize(defects)
        .allMatch(it -> it.getMessage().contains("different WATERMARK columns"));
  }
}
