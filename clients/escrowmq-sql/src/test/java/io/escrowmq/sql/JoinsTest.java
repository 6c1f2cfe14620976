package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class JoinsTest {
  private static final String ON =
      " ON a.k = b.k AND b.ts BETWEEN a.ts AND a.ts + INTERVAL '10' SECOND";
  private static final String AS_OF =
      "SELECT a.n, r.n AS rate FROM a LEFT JOIN rates FOR SYSTEM_TIME AS OF %s AS r ON r.k = a.k";

  private static String windows(String table) {
    return "TABLE(TUMBLE(TABLE " + table + ", DESCRIPTOR(ts), INTERVAL '10' SECOND))";
  }

  @Test
  void anIntervalJoinIncludesItsBoundsAndEmitsAtOnce() {
    assertThat(
            TimedQueryRun.of("SELECT b.n FROM a JOIN b" + ON)
                .send("b", "x 1 9", "x 2 10")
                .send("a", "x 0 10")
                .send("b", "x 3 20", "x 4 21", "y 5 15")
                .results())
        .containsExactly("2.0", "3.0");
  }

  @Test
  void strictBoundsInWhereAndKeysOfDifferentTypesMatchByValue() {
    assertThat(
            TimedQueryRun.of(
                    "SELECT b.k FROM a, b WHERE b.n = a.n AND a.ts < b.ts AND a.ts > b.ts - INTERVAL '2' SECOND")
                .send("a", "x 10 1")
                .send("b", "p 10 1", "q 10 2", "r 10 3", "s 10.5 2")
                .results())
        .containsExactly("q");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "INNER|1 2.0",
        "LEFT|1 2.0,5 null,7 null",
        "RIGHT|1 2.0,null 3.0,null 8.0",
        "FULL|1 2.0,5 null,7 null,null 3.0,null 8.0"
      })
  void aPartnerMeetsTheWholeConditionAndHasNoNullKey(String kind, String rows) {
    assertThat(
            TimedQueryRun.of(
                    "SELECT a.n, b.n AS m FROM a " + kind + " JOIN b" + ON + " AND a.n < b.n")
                .send("a", "x 1 1", "y 5 1", "- 7 1")
                .send("b", "x 2 2", "y 3 2", "- 8 2")
                .finalResults())
        .containsExactlyInAnyOrder(rows.split(",", -1));
  }

  @Test
  void anUnmatchedRowWaitsUntilNoPartnerCanArrive() {
    TimedQueryRun run =
        TimedQueryRun.of("SELECT a.n FROM a LEFT JOIN b" + ON + " WHERE b.k IS NULL")
            .send("a", "x 1 100");
    assertThat(run.advanceTo(115).results()).isEmpty();
    assertThat(run.advanceTo(116).send("b", "x 2 110").results()).containsExactly("1");
    assertThat(run.lateRows()).singleElement().asString().contains("results-join", "00:01:50");
  }

  @ParameterizedTest
  @CsvSource({"a, 2", "b, 1;1"})
  void eitherTimeOfAPairCanDriveAWindow(String side, String counts) {
    TimedQueryRun run =
        TimedQueryRun.of(
            "CREATE VIEW pairs AS SELECT " + side + ".ts FROM a JOIN b" + ON + ";",
            "SELECT COUNT(*) AS n FROM " + windows("pairs") + " GROUP BY window_start, window_end");
    assertThat(
            run.send("a", "x 1 99")
                .send("b", "x 1 99")
                .advanceTo(113)
                .send("b", "x 1 109")
                .finalResults())
        .containsExactly(counts.split(";", -1));
  }

  @Test
  void aWindowJoinPairsRowsWithTheAggregateOfTheirWindow() {
    String query =
        "SELECT l.k, n FROM %1$s l JOIN (SELECT window_start, window_end, MAX(n) AS n FROM %1$s GROUP BY window_start, window_end) r USING (window_start, window_end, n)"
            .formatted(windows("a"));
    assertThat(TimedQueryRun.of(query).send("a", "x 1 1", "y 2 9", "z 1 10").finalResults())
        .containsExactlyInAnyOrder("y 2", "z 1");
  }

  @Test
  void aRowOfAWindowMayHaveMorePartnersThanFitIntoOneCommit() {
    TimedQueryRun run =
        TimedQueryRun.of(
            "SELECT l.n, r.n AS m FROM %s l FULL JOIN %s r USING (window_start, window_end, k)"
                .formatted(windows("a"), windows("b")));
    run.streams()
        .together(() -> run.send("b", Collections.nCopies(4_100, "x 2 1").toArray(String[]::new)));
    assertThat(run.send("a", "x 1 2", "- 3 2").send("b", "- 4 2").results()).isEmpty();
    assertThat(run.finalResults()).hasSize(4_102).containsOnly("1 2.0", "3 null", "null 4.0");
  }

  @Test
  void threeTablesJoinThroughWhere() {
    String query =
        "SELECT c.n FROM a, b, a c WHERE a.k = b.k AND c.k = b.k AND b.ts = a.ts + INTERVAL '1' SECOND AND c.ts BETWEEN b.ts AND b.ts + 2 * INTERVAL '1' SECOND";
    assertThat(
            TimedQueryRun.of(query)
                .send("a", "x 1 1", "x 2 4", "x 3 5")
                .send("b", "x 0 2")
                .results())
        .containsExactly("2");
  }

  @Test
  void oneEventLooksUpTwoVersions() {
    String query =
        AS_OF.formatted("a.ts")
            + " JOIN rates FOR SYSTEM_TIME AS OF a.ts AS base ON base.k = 'y' WHERE base.n = 5";
    assertThat(
            TimedQueryRun.of(query)
                .send("a", "x 1 2", "x 2 4")
                .send("rates", "x 60 1", "y 5 3")
                .finalResults())
        .containsExactly("2 60");
  }

  @Test
  void aLookupByAProcessingTimeColumnConvertsThePartsOfItsKey() {
    TimedQueryRun run =
        TimedQueryRun.of(
            "CREATE TABLE fees (k STRING, n INT, fee INT, PRIMARY KEY (k, n) NOT ENFORCED);",
            "SELECT f.fee FROM (SELECT *, PROCTIME() AS p FROM b) e LEFT JOIN fees FOR SYSTEM_TIME AS OF e.p AS f ON f.n = e.n AND e.k = f.k");
    run.streams().send("fees", ScriptRun.message("{'k':'x','n':2,'fee':9}").withOrderingKey("x/2"));
    assertThat(run.send("b", "x 2.0 1", "x 2.5 1").results()).containsExactly("9", "null");
  }

  @Test
  void anEventGetsTheVersionOfItsTime() {
    TimedQueryRun run =
        TimedQueryRun.of(AS_OF.formatted("a.ts"))
            .send("a", "x 1 9", "x 2 10", "x 3 20", "x 4 100", "- 5 20")
            .send("rates", "x 70 20", "x 60 10");
    run.streams().delete("rates", "x");
    assertThat(run.finalResults())
        .containsExactlyInAnyOrder("1 null", "2 60", "3 70", "4 null", "5 null");
  }

  @Test
  void aLateVersionIsReportedAndAppliesToLaterEvents() {
    TimedQueryRun run =
        TimedQueryRun.of(AS_OF.formatted("a.ts"))
            .send("rates", "x 60 10")
            .advanceTo(200)
            .send("rates", "x 70 20", "x 50 5")
            .send("a", "x 1 200");
    assertThat(run.finalResults()).containsExactly("1 70");
    assertThat(run.lateRows()).hasSize(2);
  }

  @Test
  void aLookupGetsTheNewestRowWithoutWaiting() {
    TimedQueryRun run =
        TimedQueryRun.of(AS_OF.formatted("PROCTIME()") + " AND r.n > a.n")
            .send("a", "x 1 1")
            .send("rates", "x 60 50")
            .send("a", "x 2 1", "x 99 1", "- 3 1");
    assertThat(run.results()).containsExactly("1 null", "2 60", "99 null", "3 null");
  }

  @Test
  void aFilterIsNoPartOfTheStateSignature() {
    assertThat(
            TimedQueryRun.compile("", "SELECT a.n FROM a JOIN b" + ON + " WHERE b.n > 1")
                .stateSignatures())
        .isEqualTo(
            TimedQueryRun.compile("", "SELECT a.n + 1 AS m FROM a JOIN b" + ON).stateSignatures());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          SELECT a.n FROM a JOIN b ON a.k = b.k | no lower and upper bound
          SELECT a.n FROM a JOIN b ON a.k = b.k AND a.ts < b.ts | no lower and upper bound
          SELECT a.n FROM a JOIN b ON a.k = b.k AND a.ts < b.ts AND a.ts > b.ts | earlier bound first
          SELECT a.n FROM a JOIN b ON a.ts <= b.ts AND a.ts >= b.ts | needs an equality
          SELECT a.n FROM a JOIN (SELECT k, COUNT(*) AS c FROM b GROUP BY k) g ON a.k = g.k | rows are updated
          SELECT a.n FROM a JOIN b FOR SYSTEM_TIME AS OF a.ts ON a.k = b.k | needs a table with a key
          SELECT a.n FROM a JOIN rates FOR SYSTEM_TIME AS OF a.ts AS r ON a.n = r.n | whole PRIMARY KEY
          SELECT a.n FROM a FULL JOIN rates FOR SYSTEM_TIME AS OF PROCTIME() AS r ON a.k = r.k | use JOIN or LEFT JOIN
          SELECT a.n FROM a RIGHT JOIN rates FOR SYSTEM_TIME AS OF a.ts AS r ON a.k = r.k | use JOIN or LEFT JOIN
          """)
  void unsupportedFormsAreRefused(String query, String reason) {
    TimedQueryRun.assertRefused(query, reason);
  }
}
