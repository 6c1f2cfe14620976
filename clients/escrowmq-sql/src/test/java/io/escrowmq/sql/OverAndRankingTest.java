package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.streams.Format;
import io.escrowmq.streams.TestStreams;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OverAndRankingTest {
  private static String ranked(String columns, String over, String condition) {
    return "SELECT %s FROM (SELECT *, ROW_NUMBER() OVER (%s) AS place FROM a) WHERE %s"
        .formatted(columns, over, condition);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          SUM(n) | RANGE BETWEEN INTERVAL '2' SECOND PRECEDING AND CURRENT ROW | 1 7 7 14
          SUM(n) | '' | 1 7 7 15
          SUM(n) | ROWS UNBOUNDED PRECEDING | 1 5 7 15
          SUM(n) | , n ROWS 1 PRECEDING | 1 3 6 12
          AVG(n) | ROWS 1 PRECEDING | 1.000000 2.500000 3.000000 5.000000
          COUNT(DISTINCT n / 4) | '' | 1 2 2 3
          FIRST_VALUE(n) | ROWS 1 PRECEDING | 1 1 4 2
          n - LAG(n) | '' | null 3 -2 6
          LAG(n, 2, 0) | '' | 0 0 1 4
          ROW_NUMBER() | '' | 1 2 3 4
          """)
  void eachRowGetsItsResultInTimeOrder(String function, String frame, String results) {
    TimedQueryRun run =
        TimedQueryRun.of(
            "SELECT %s OVER (PARTITION BY k ORDER BY ts %s) AS r FROM a"
                .formatted(function, frame));
    assertThat(run.send("a", "x 8 4", "x 4 3", "x 1 1", "x 2 3").finalResults())
        .containsExactly(results.split(" ", -1));
  }

  @Test
  void lagHasTheCommonTypeOfItsValueAndItsDefault() {
    assertThat(
            TimedQueryRun.of("SELECT LAG(n, 1, 0.5) OVER (ORDER BY ts) AS p FROM a")
                .send("a", "x 3 1", "x null 2", "x 4 3")
                .finalResults())
        .containsExactly("0.5", "3.0", "null");
  }

  @Test
  void oneSelectMayHaveSeveralPartitionings() {
    TimedQueryRun run =
        TimedQueryRun.of(
            "SELECT LAG(n) OVER (PARTITION BY k ORDER BY ts) AS earlier, SUM(n) OVER (ORDER BY ts) AS total FROM a");
    assertThat(run.send("a", "x 4 3", "- 2 2", "x 1 1").finalResults())
        .containsExactly("null 1", "null 3", "1 7");
    assertThat(run.send("a", "x 9 4").lateRows()).hasSize(1);
  }

  @Test
  void aRowWhoseResultFailsCountsForLaterRows() {
    TimedQueryRun run =
        TimedQueryRun.of(
            "SET 'on-error' = 'dead-letter';",
            "SELECT COUNT(*) OVER (ORDER BY ts ROWS UNBOUNDED PRECEDING) / n AS r FROM a");
    assertThat(run.send("a", "x 1 1", "x 0 2", "x 1 3").finalResults()).containsExactly("1", "3");
    assertThat(run.streams().deadLetters()).hasSize(1);
  }

  @Test
  void deduplicationKeepsTheEarliestRowUntilItsKeyIsForgotten() {
    String query = ranked("n", "PARTITION BY k ORDER BY ts", "place = 1");
    assertThat(TimedQueryRun.compile("", query).unboundedState())
        .containsExactly("results-row-number");
    assertThat(
            TimedQueryRun.of("SET 'forget-after' = '10s';", query)
                .send("a", "x 2 9", "x 1 1", "x 3 18", "x 4 29")
                .finalResults())
        .containsExactly("1", "4");
  }

  @Test
  void deduplicationByArrivalDoesNotWait() {
    assertThat(
            TimedQueryRun.of(ranked("n", "PARTITION BY k ORDER BY PROCTIME()", "place = 1"))
                .send("a", "x 2 9", "x 1 1")
                .results())
        .containsExactly("2");
  }

  @Test
  void theLastRowOfAKeyIsUpdatedByLaterAndEqualTimes() {
    assertThat(
            TimedQueryRun.of(ranked("k, n", "PARTITION BY k ORDER BY ts DESC", "place = 1"))
                .send("a", "x 1 5", "x 2 4", "x 3 5")
                .results())
        .containsExactly("x 1", "x 3");
  }

  @Test
  void aTopNEmitsTheChangedRanksUnderTheirKeys() {
    TimedQueryRun run =
        TimedQueryRun.of(ranked("k, place, n", "PARTITION BY k ORDER BY n DESC", "3 > place"))
            .send("a", "x 5 1", "x 7 1", "x null 1", "x 5 1", "x 6 1");
    assertThat(run.results()).containsExactly("x 1 5", "x 1 7", "x 2 5", "x 2 6");
    assertThat(run.streams().results("results", Format.text()))
        .extracting(TestStreams.Result::key)
        .containsExactly("x/1", "x/1", "x/2", "x/2");
  }

  @Test
  void aRankingMayBeAViewAndPartitionByAnExpression() {
    TimedQueryRun run =
        TimedQueryRun.of(
            "CREATE VIEW v AS SELECT UPPER(k) AS u, n, ROW_NUMBER() OVER (PARTITION BY UPPER(k) ORDER BY n) AS place FROM a;",
            "SELECT u, n FROM v WHERE place = 1");
    assertThat(run.send("a", "x 5 1", "X 6 1", "X 4 1").results()).containsExactly("X 5", "X 4");
  }

  @Test
  void aWindowIsRankedWhenItCloses() {
    TimedQueryRun run =
        TimedQueryRun.of(
                "SELECT n FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(ts), INTERVAL '10' SECOND)) QUALIFY ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY n) <= 2")
            .send("a", "x 5 1", "x 3 9", "x null 2");
    assertThat(run.results()).isEmpty();
    assertThat(run.finalResults()).containsExactly("null", "3");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          SELECT SUM(n) OVER (PARTITION BY k) AS r FROM a | ORDER BY the WATERMARK column
          SELECT ROW_NUMBER() OVER (ORDER BY n) AS r FROM a | WHERE place <= 10
          SELECT SUM(n) OVER (ORDER BY ts ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING) AS r FROM a | end with the current row
          SELECT SUM(n) OVER (ORDER BY ts ROWS 1001 PRECEDING) AS r FROM a | from 0 to 1000
          SELECT SUM(n) OVER (ORDER BY ts RANGE INTERVAL '1' MONTH PRECEDING) AS r FROM a | seconds to days
          SELECT SUM(n) OVER (ORDER BY ts, n) AS r FROM a | its only order
          SELECT LAG(n, n) OVER (ORDER BY ts) AS r FROM a | must be a constant
          SELECT LAG(n) IGNORE NULLS OVER (ORDER BY ts) AS r FROM a | IGNORE NULLS
          SELECT * FROM (SELECT n, ROW_NUMBER() OVER (ORDER BY n) AS r FROM a) WHERE r <= 101 | 1 to 100 ranks
          SELECT * FROM (SELECT n, ROW_NUMBER() OVER (ORDER BY n) AS r FROM a) WHERE r <= 2 AND n > 1 | filter before the ranking
          SELECT n FROM (SELECT n, ROW_NUMBER() OVER (ORDER BY n) AS r FROM a) WHERE r <= 2 | and the row number
          """)
  void unsupportedFormsAreRefused(String query, String reason) {
    TimedQueryRun.assertRefused(query, reason);
  }
}
