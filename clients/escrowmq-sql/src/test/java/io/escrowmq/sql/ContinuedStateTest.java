package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.streams.Format;
import io.escrowmq.streams.TestStreams;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Versions of a script that continue from the signatures of their predecessor, as jobs do. */
class ContinuedStateTest {
  private static final String TABLES =
      """
      CREATE TABLE a (k STRING, n DECIMAL(6,1), ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND) WITH ('epoch' = 'seconds');
      CREATE TABLE rates (k STRING, n INT, fee AS n * 10, ts TIMESTAMP(3), WATERMARK FOR ts AS ts, PRIMARY KEY (k) NOT ENFORCED) WITH ('epoch' = 'seconds');
      """;
  private static final String JOIN =
      "SELECT a.n, r.n AS rate FROM a JOIN rates FOR SYSTEM_TIME AS OF a.ts AS r ON r.k = a.k";
  private static final String LOOKUP = JOIN.replace("a.ts", "PROCTIME()");
  private static final String TOTALS = "SELECT k, SUM(n) AS total FROM a GROUP BY k";

  private String tables = TABLES;
  private Map<String, String> signatures = Map.of();
  private TimedQueryRun run;

  private CompiledScript compile(String query) {
    return Sql.compile("job", tables + "INSERT INTO results " + query, List.of(), signatures);
  }

  /** Plans a version, and runs it from the planned signatures. */
  private TimedQueryRun apply(String query) {
    CompiledScript planned = compile(query);
    assertThat(planned.stateChange().conflicts()).isEmpty();
    signatures = planned.stateSignatures();
    CompiledScript script = compile(query);
    assertThat(script.stateSignatures()).isEqualTo(signatures);
    if (run == null) {
      run =
          new TimedQueryRun(
              TestStreams.of(
                  script.applicationTopology(),
                  Instant.ofEpochSecond(100),
                  it -> script.configure(it).deleteRemovedState(true)));
    } else {
      run.streams().upgrade(script.applicationTopology());
    }
    return run;
  }

  @Test
  void anAddedJoinFindsTheVersionsThatTheJobHasConsumed() {
    String both = JOIN + "; INSERT INTO second " + JOIN;
    apply(JOIN).send("rates", "x 1 10", "x 2 20", "x 3 300", "y 9 10").send("a", "x 1 15");
    run.streams().delete("rates", "y");
    run.advanceTo(200);
    assertThat(compile(both).stateChange().loadedTopics()).containsExactly("rates");
    apply(both).send("a", "x 2 200", "y 2 200", "x 3 300").advanceTo(400);
    apply(JOIN);
    apply(both).send("a", "x 4 400");
    assertThat(run.finalResults()).containsExactly("1.0 1", "2.0 2", "3.0 3", "4.0 3");
    assertThat(run.streams().read("second", Format.text()))
        .isEqualTo(run.streams().read("results", Format.text()).subList(1, 4));
    assertThat(run.lateRows()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"a.ts", "PROCTIME()"})
  void aJoinThatIsAddedToAJobWithoutStateGetsTheTable(String time) {
    String join = JOIN.replace("a.ts", time);
    apply(join).send("rates", "x 7 10").advanceTo(200);
    apply("SELECT n FROM a");

    assertThat(apply(join).send("a", "x 1 200").finalResults()).containsExactly("1.0 7");
  }

  @Test
  void anAddedAggregateIsNullInASessionThatMergesWithAnOlderOne() {
    String query =
        "SELECT SUM(n) AS s FROM SESSION(TABLE a, DESCRIPTOR(ts), INTERVAL '3' SECOND) GROUP BY window_start, window_end";
    apply(query).send("a", "x 1 10");
    apply(query.replace("SUM", "MAX(k) AS m, SUM")).send("a", "x 2 14", "x 4 12", "y 8 30");
    apply(query.replace("AS s", "AS s, MAX(k) AS m")).send("a", "x 1 31");

    assertThat(run.finalResults()).containsExactly("7.0 null", "9.0 y");
  }

  @Test
  void aFinerTimestampKeepsTheStateUnlessItIsAKey() {
    String query = "SELECT MIN(ts) AS l, MAX(ts) AS h, LAST_VALUE(n) AS n FROM a";
    String finer = TABLES.replaceFirst("TIMESTAMP.3", "TIMESTAMP(6");
    apply(query).send("a", "x 1 1");
    tables = finer;

    assertThat(apply(query).send("a", "x 2 '1970-01-01T00:00:01.000002Z'").results())
        .last()
        .asString()
        .matches(".*:01[.0]*Z .*:01.000002Z 2.0");
    tables = TABLES;
    assertThat(compile(query).stateChange().conflicts()).hasSize(1);
    signatures = compile("SELECT DISTINCT ts FROM a").stateSignatures();
    tables = finer;
    assertThat(compile("SELECT DISTINCT ts FROM a").stateChange().conflicts()).hasSize(1);
  }

  @Test
  void aJoinSwitchesBetweenEventTimeAndProcessingTime() {
    apply(JOIN).send("rates", "x 1 10").advanceTo(200);
    assertThat(compile(LOOKUP).stateChange().replacedJoins()).containsExactly("results-versions");
    apply(LOOKUP).send("a", "x 1 200").send("rates", "x 2 200").advanceTo(300);
    assertThat(compile(LOOKUP + "; INSERT INTO second " + LOOKUP).stateChange().loadedTopics())
        .isEmpty();
    apply(JOIN).send("a", "x 2 300").send("rates", "x 3 301").advanceTo(400);
    apply(LOOKUP).send("a", "x 3 400");
    assertThat(run.finalResults()).containsExactly("1.0 1", "2.0 2", "3.0 3");
  }

  @Test
  void aWaitingEventGetsANewlyUsedColumnOfItsVersion() {
    apply(JOIN)
        .send("rates", "x 1 10", "x 2 20")
        .advanceTo(200)
        .send("a", "x 1 200")
        .send("rates", "x 3 201");
    apply(JOIN.replace("r.n AS", "r.fee AS")).send("a", "x 2 202");
    assertThat(run.finalResults()).containsExactly("1.0 20", "2.0 30");
    assertThat(run.lateRows()).isEmpty();
  }

  @Test
  void aReloadKeepsTheNewestVersionsOfALongHistory() {
    TestStreams streams = apply(LOOKUP).streams();
    streams.together(() -> {
      for (int i = 1; i <= 10_010; i++) {
        streams.send(
            "rates",
            ScriptRun.message("{'k':'x','n':" + i + ",'ts':" + (100 + i) + "}")
                .withOrderingKey("x"));
      }
    });
    assertThat(apply(JOIN).send("a", "x 1 110", "x 2 111", "x 3 20000").finalResults())
        .containsExactly("2.0 11", "3.0 10010");
  }

  @Test
  void anAddedAggregateIsNullInOlderGroups() {
    String added = TOTALS.replace("SUM", "COUNT(*) FILTER (WHERE n > 1) AS c, SUM");
    apply(TOTALS).send("a", "x 5 1");
    assertThat(compile(added).warnings())
        .anyMatch(it -> it.contains("COUNT() FILTER") && it.contains("is NULL"));
    apply(added).send("a", "x 2 2", "y 3 2");
    apply(added.replace("COUNT", "MAX(-n) AS m, COUNT")).send("a", "x 2 3", "y 3 3", "z 1 3");
    assertThat(run.results())
        .containsExactly(
            "x 5.0", "x null 7.0", "y 1 3.0", "x null null 9.0", "y null 2 6.0", "z -1.0 0 1.0");
  }

  @Test
  void reportsAnAddedAggregateOnWhichOtherResultsDepend() {
    String sums =
        "SELECT SUM(n) AS s FROM TUMBLE(TABLE a, DESCRIPTOR(ts), INTERVAL '1' MINUTE) GROUP BY window_start, window_end";
    signatures = compile(sums).stateSignatures();
    for (String query :
        List.of(sums + " HAVING COUNT(*) > 1", sums.replace("SUM", "COUNT(*) + SUM"))) {
      assertThat(compile(query).stateChange().partialOperands()).containsExactly("COUNT()");
    }
    assertThat(
            compile(sums.replace("SUM", "ROUND(AVG(n), 2) AS mean, SUM"))
                .stateChange()
                .partialOperands())
        .isEmpty();

    signatures = compile(sums.replace("SUM", "COUNT(*) AS c, SUM")).stateSignatures();
    assertThat(compile(sums + " HAVING COUNT(*) > 1").stateChange().partialOperands())
        .containsExactly("COUNT()");
  }

  @Test
  void anAddedAggregateIsNullInOpenWindows() {
    String query =
        "SELECT SUM(n) AS s FROM HOP(TABLE a, DESCRIPTOR(ts), INTERVAL '10' SECOND, INTERVAL '20' SECOND) GROUP BY window_start, window_end";
    apply(query).send("a", "x 1 25");
    apply(query.replace("SUM", "COUNT(*) AS c, SUM")).send("a", "x 2 35");
    assertThat(run.finalResults()).containsExactly("null 1.0", "null 3.0", "1 2.0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      textBlock =
          """
          SELECT SUM(n) AS s, MIN(n) AS m, COUNT(DISTINCT k) AS c FROM a => 3.625 1.500 1
          SELECT SUM(CASE WHEN n > 2 THEN n ELSE 0 END) AS s, SUM(COALESCE(n, 0) * 2) AS t FROM a => 2.125 7.250
          SELECT AVG(n) AS v, MAX(-n) AS m, FIRST_VALUE(n) AS f FROM a => 1.812500 -1.500 1.500
          SELECT LAG(n) OVER (PARTITION BY k ORDER BY ts) AS p FROM a => 1.500
          SELECT l.n FROM a l JOIN a r ON l.k = r.k AND r.ts = l.ts + INTERVAL '1' SECOND => 1.500
          """)
  void aWiderDecimalKeepsTheState(String query, String last) {
    apply(query).send("a", "x 1.5 1");
    tables = TABLES.replace("(6,1)", "(18,3)");
    assertThat(apply(query).send("a", "x 2.125 2").finalResults()).endsWith(last);
    tables = TABLES;
    assertThat(compile(query).stateChange().conflicts()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT DISTINCT n FROM a",
        "SELECT COUNT(DISTINCT n) AS c FROM a",
        "SELECT COUNT(DISTINCT n) OVER (ORDER BY ts) AS c FROM a",
        "SELECT COUNT(*) OVER (PARTITION BY n ORDER BY ts) AS c FROM a"
      })
  void aKeyMayGetMoreDigitsButNoOtherScale(String query) {
    signatures = compile(query).stateSignatures();
    tables = TABLES.replace("(6,1)", "(18,1)");
    assertThat(compile(query).stateChange().conflicts()).isEmpty();
    tables = TABLES.replace("(6,1)", "(18,3)");
    assertThat(compile(query).stateChange().conflicts()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      textBlock =
          """
          SELECT DISTINCT CAST(n AS STRING) AS g FROM a => 1
          SELECT DISTINCT UPPER(label) AS g FROM a => 1
          SELECT DISTINCT g FROM (SELECT k AS g FROM a UNION ALL SELECT label FROM a) => 1
          SELECT COUNT(DISTINCT MD5(':))' || CAST(COALESCE(n, 0) AS STRING))) AS c FROM a => 1
          SELECT COUNT(DISTINCT CAST(seen AS STRING)) AS c FROM a => 1
          SELECT COUNT(DISTINCT CAST(n / 7 AS DOUBLE)) AS c FROM a => 1
          SELECT COUNT(DISTINCT label) OVER (ORDER BY ts) AS c FROM a => 1
          SELECT r.n FROM a JOIN rates FOR SYSTEM_TIME AS OF a.ts AS r ON r.k = a.label => 1
          SELECT p.n FROM a JOIN p FOR SYSTEM_TIME AS OF PROCTIME() ON p.k = 1.5 => 1
          SELECT DISTINCT DATE_FORMAT(seen, 'yyyy') AS y, CAST(seen AS DATE) AS d, n > 1 AS big FROM a => 0
          SELECT k, CAST(SUM(n / 7) AS STRING) AS s, LAST_VALUE(label) AS l FROM a GROUP BY k => 0
          """)
  void aComputedKeyMayNotGetOtherFractionalDigits(String query, int conflicts) {
    tables =
        "SET 'table.local-time-zone' = 'UTC';"
            + TABLES.replace("(6,1),", "(6,1), seen TIMESTAMP(0), label AS CAST(n AS STRING),")
            + "CREATE TABLE p (k DECIMAL(6,1), n INT, PRIMARY KEY (k) NOT ENFORCED);";
    CompiledScript previous = compile(query);
    signatures = previous.stateSignatures();
    tables = tables.replace("(6,1)", "(9,1)");
    assertThat(compile(query).keyConflicts(previous)).isEmpty();
    tables = tables.replace("(9,1)", "(18,3)").replace("TIMESTAMP(0)", "TIMESTAMP(6)");
    assertThat(compile(query).keyConflicts(previous)).hasSize(conflicts);
  }

  @Test
  void aQueuedLateEventHasNullForAnAddedArgument() {
    String query =
        "SELECT SUM(n) AS s FROM TUMBLE(TABLE a, DESCRIPTOR(ts), INTERVAL '1' SECOND) GROUP BY window_start, window_end;"
            + "INSERT INTO second SELECT 1 / MIN(n) AS q FROM a";
    apply(query).send("a", "x 1 10").advanceTo(200);
    assertThatThrownBy(() -> run.send("a", "x 0 200")).hasMessageContaining("parked");
    assertThat(run.send("a", "x 2 10").lateRows()).isEmpty();

    apply(query.replace("SUM", "MAX(k) AS m, SUM")).streams().resume(true);

    assertThat(run.lateRows())
        .singleElement()
        .asString()
        .contains("\"n\":2.0,\"k\":null,\"event_time\":\"1970-01-01T00:00:10");
  }

  @Test
  void aStepDoesNotExtendTheStateOfARemovedStep() {
    String debits = "SELECT k, SUM(n) * COUNT(*) AS total FROM a WHERE n < 0 GROUP BY k";
    signatures = compile(TOTALS + "; INSERT INTO results " + debits).stateSignatures();
    assertThat(compile(debits).stateChange().conflicts()).hasSize(1);
  }

  @Test
  void reportsTheOutputOfAStepThatBeginsEmpty() {
    signatures = compile(TOTALS).stateSignatures();
    tables += "CREATE VIEW sums AS " + TOTALS + ";";
    assertThat(compile("SELECT * FROM sums").stateChange().emptySteps())
        .containsExactly(new SqlStateChange.EmptyStep("sums-aggregate", "a", "results"));
  }

  @Test
  void theStoredFormOfAChangedSignatureIsFixed() {
    String first = "keys [a.k STRING]; aggregates [SUM(a.n)]; arguments [a.n DECIMAL(4,1)]";
    signatures = Map.of("results-aggregate", first);
    assertThat(compile(TOTALS.replace("SUM", "COUNT(*) AS c, SUM")).stateSignatures().values())
        .containsExactly(
            "keys [a.k STRING]; aggregates [SUM(a.n), COUNT()]; arguments [a.n DECIMAL(6,1)]\nfirst: "
                + first);
  }
}
