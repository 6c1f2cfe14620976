package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailingResultsTest {
  private static final String DEAD_LETTER = "SET 'on-error' = 'dead-letter';";
  private static final String WINDOWS =
      "CREATE VIEW w AS SELECT * FROM TUMBLE(TABLE a, DESCRIPTOR(ts), INTERVAL '1' MINUTE);";

  /** Each query has one result with x = 0, which passes when the division has been corrected. */
  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          SELECT SUM(n) AS x FROM TUMBLE(TABLE a, DESCRIPTOR(ts), INTERVAL '1' SECOND) GROUP BY window_start, window_end => 6 3 2
          SELECT MIN(n) AS x FROM SESSION(TABLE a, DESCRIPTOR(ts), INTERVAL '0.5' SECOND) GROUP BY window_start, window_end => 6 3 2
          SELECT n AS x FROM w QUALIFY ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY n) <= 3 => 6 3
          SELECT LAG(n) OVER (ORDER BY ts) AS x FROM a => null 6 3
          SELECT COUNT(*) OVER (ORDER BY ts) - 1 AS x FROM a => 6 3 2
          SELECT a.n AS x FROM a LEFT JOIN b ON a.k = b.k AND a.ts = b.ts => 6 3 2
          SELECT l.n AS x FROM a l JOIN a r ON l.k = r.k AND r.n = 3 AND r.ts BETWEEN l.ts AND l.ts + INTERVAL '1' MINUTE => 6 3 2
          SELECT l.n AS x FROM w l JOIN w r ON r.n = 3 AND l.window_start = r.window_start AND l.window_end = r.window_end => 6 3 2
          SELECT a.n AS x FROM a LEFT JOIN rates FOR SYSTEM_TIME AS OF a.ts AS r ON a.k = r.k => 6 3 2
          SELECT x FROM a MATCH_RECOGNIZE (ORDER BY ts MEASURES A.n AS x AFTER MATCH SKIP TO NEXT ROW PATTERN (A B) WITHIN INTERVAL '1' MINUTE DEFINE A AS TRUE) => 6 3
          SELECT x FROM a MATCH_RECOGNIZE (ORDER BY ts MEASURES A.n AS x AFTER MATCH SKIP TO NEXT ROW PATTERN (A B*) WITHIN INTERVAL '1' MINUTE DEFINE A AS TRUE) => 6 3 2
          """)
  void onlyTheFailingResultBecomesADeadLetterAndCanBeResent(String query, String others) {
    TimedQueryRun run =
        TimedQueryRun.of(DEAD_LETTER + WINDOWS, "SELECT 6 / x AS q FROM (" + query + ")")
            .send("a", "x 1 1", "x 0 2", "x 2 3", "x 3 4");
    assertThat(run.finalResults()).containsExactlyInAnyOrder(others.split(" ", -1));
    assertThat(run.streams().deadLetters())
        .singleElement()
        .asString()
        .matches("line 4, column \\d+: division by zero.*");
    run.streams()
        .upgrade(
            TimedQueryRun.compile(WINDOWS, "SELECT x + 100 AS q FROM (" + query + ")")
                .topology()
                .orElseThrow());
    run.streams().resendDeadLetters();
    assertThat(run.results()).containsExactlyInAnyOrder((others + " 100").split(" ", -1));
    assertThat(run.streams().deadLetters()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          AVG(CAST(n AS DECIMAL(38,0)) * 20000000000000000000000000000000) => AVG
          SUM(DISTINCT n * 1000000000000000000) => SUM
          """)
  void anOverflowFailsTheRowThatCausesIt(String aggregate, String name) {
    TimedQueryRun run =
        TimedQueryRun.of(
                DEAD_LETTER + WINDOWS,
                "SELECT COUNT(*) AS c,\n"
                    + aggregate
                    + " > 0 AS x FROM w GROUP BY window_start, window_end")
            .send("a", "x 1 1", "x 9 2");
    assertThat(run.finalResults()).containsExactly("1 true");
    assertThat(run.streams().deadLetters())
        .singleElement()
        .asString()
        .startsWith("line 5, column 1: " + name + " is out of range");
  }

  @Test
  void anOverflowInOverNamesItsPlace() {
    TimedQueryRun run =
        TimedQueryRun.of(
                DEAD_LETTER, "SELECT\nSUM(n * 1000000000000000000) OVER (ORDER BY ts) AS x FROM a")
            .send("a", "x 1 1", "x 9 2");
    assertThat(run.finalResults()).hasSize(1);
    assertThat(run.streams().deadLetters())
        .singleElement()
        .asString()
        .startsWith("line 5, column 1: SUM");
  }
}
