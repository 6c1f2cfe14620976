package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.streams.StreamMessage;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AggregatesTest {
  private static final String TABLES =
      "CREATE TABLE t (k STRING, v INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND) WITH ('epoch' = 'seconds');";
  private static final String TUMBLE =
      " FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) ";
  private static final String BY_KEY = " GROUP BY k, window_start, window_end";

  /** Sends rows of a key, a value and a time in seconds, with a crash after each. */
  private static ScriptRun run(String script, String... rows) {
    ScriptRun run = ScriptRun.of(TABLES + script);
    for (String row : rows) {
      run.send("t", "{'k':%s,'v':%s,'ts':%s}".formatted((Object[]) row.split(" ", -1)))
          .streams()
          .crash();
    }
    return run;
  }

  @Test
  void textsWithHalfOfASurrogatePairEqualTheirStoredForm() {
    ScriptRun run =
        run(
            "INSERT INTO o (n) SELECT COUNT(DISTINCT k)" + TUMBLE + BY_KEY.replace("k,", ""),
            "'\\ud83d' 1 1",
            "'\\ud83d' 1 2");
    assertThat(run.closeWindows().read("o")).containsExactly("{'n':1}");
  }

  @Test
  void aWindowGivesOneRowWhenItCloses() {
    ScriptRun run =
        run(
            "INSERT INTO o (k, n, s, a, lo, f, l, d, big) SELECT k, COUNT(*), SUM(v), AVG(v), MIN(v), FIRST_VALUE(v), LAST_VALUE(v), COUNT(DISTINCT v > 0), MAX(v) FILTER (WHERE v > 5)"
                + TUMBLE
                + BY_KEY,
            "'a' 1 9",
            "'a' 2 8",
            "'a' null 10",
            "null 2147483647 60",
            "null 1 61");
    assertThat(run.read("o")).isEmpty();
    assertThat(run.closeWindows().read("o"))
        .containsExactlyInAnyOrder(
            "{'k':'a','n':3,'s':3,'a':1.500000,'lo':1,'f':2,'l':1,'d':1,'big':null}",
            "{'k':null,'n':2,'s':2147483648,'a':1073741824.000000,'lo':1,'f':2147483647,'l':1,'d':1,'big':2147483647}");
    assertThat(run.send("t", "{'k':'a','v':4,'ts':1}").read("job-late"))
        .singleElement()
        .asString()
        .contains("'step':'o-window'", "'k':'a','v':4", "'event_time':'1970-01-01T00:00:01Z'");
  }

  @Test
  void hopsAreTheSameDirectlyAndThroughAView() {
    String hop =
        " FROM TABLE(HOP(TABLE t, DESCRIPTOR(ts), INTERVAL '30' SECOND, INTERVAL '1' MINUTE))";
    String select = " SELECT EXTRACT(EPOCH FROM window_end) AS e, SUM(v) AS s";
    ScriptRun run =
        run(
                "CREATE VIEW w AS SELECT *"
                    + hop
                    + "; INSERT INTO o"
                    + select
                    + hop
                    + BY_KEY
                    + "; INSERT INTO p"
                    + select
                    + " FROM w"
                    + BY_KEY,
                "'a' 1 10",
                "'a' 2 30")
            .closeWindows();
    assertThat(run.read("o"))
        .containsExactly("{'e':30,'s':1}", "{'e':60,'s':3}", "{'e':90,'s':2}")
        .containsExactlyInAnyOrderElementsOf(run.read("p"));
  }

  @Test
  void aSessionEndsOneGapAfterItsLastRow() {
    ScriptRun run =
        run(
            "INSERT INTO o SELECT EXTRACT(EPOCH FROM window_end) AS e, AVG(DISTINCT v) AS a FROM TABLE(SESSION(TABLE t PARTITION BY k, DESCRIPTOR(ts), INTERVAL '3' SECOND))"
                + BY_KEY
                + " HAVING COUNT(*) > 1",
            "'a' 1 0",
            "'a' 2 4",
            "'a' 2 2",
            "'a' 9 20");
    assertThat(run.closeWindows().read("o")).containsExactly("{'e':7,'a':1.500000}");
  }

  @Test
  void aDayFollowsTheTimeZone() {
    String script =
        "SET 'table.local-time-zone' = 'Europe/Berlin'; INSERT INTO o SELECT window_start AS s, window_end AS e"
            + TUMBLE
            + BY_KEY;
    assertThat(
            run(script.replace("MINUTE", "DAY"), "'a' 1 '2026-10-25T12:00:00'")
                .closeWindows()
                .read("o"))
        .containsExactly("{'s':'2026-10-24T22:00:00Z','e':'2026-10-25T23:00:00Z'}");
    assertThat(
            run(script.replace("'1' MINUTE", "'6' HOUR"), "'a' 1 '2026-10-25T05:00:00'")
                .closeWindows()
                .read("o"))
        .containsExactly("{'s':'2026-10-24T22:00:00Z','e':'2026-10-25T05:00:00Z'}");
  }

  @Test
  void aWeekHasSevenDaysFrom1970() {
    String script =
        "SET 'table.local-time-zone' = 'UTC'; INSERT INTO o SELECT window_end AS e"
            + TUMBLE.replace("MINUTE", "WEEK")
            + BY_KEY;
    assertThat(run(script, "'a' 1 0").closeWindows().read("o"))
        .containsExactly("{'e':'1970-01-08T00:00:00Z'}");
  }

  @Test
  void closedWindowsCanBeAggregatedAgain() {
    ScriptRun run =
        run(
                "CREATE VIEW m AS SELECT k, window_start AS ws, window_end AS we, window_time AS wt, SUM(v) AS s"
                    + TUMBLE
                    + BY_KEY
                    + ", window_time;"
                    + "INSERT INTO o SELECT MAX(s) AS top FROM m GROUP BY ws, we;"
                    + "INSERT INTO p SELECT SUM(s) AS s FROM TUMBLE(TABLE m, DESCRIPTOR(wt), INTERVAL '1' HOUR) GROUP BY window_start, window_end;"
                    + "INSERT INTO q SELECT COUNT(*) AS n FROM (SELECT DISTINCT k, window_start, window_end"
                    + TUMBLE
                    + ") GROUP BY window_start, window_end",
                "'a' 1 0",
                "'a' 2 1",
                "'b' 2 2",
                "'a' 7 70")
            .closeWindows();
    assertThat(run.read("o")).containsExactlyInAnyOrder("{'top':3}", "{'top':7}");
    assertThat(run.read("p")).containsExactly("{'s':12}");
    assertThat(run.read("q")).containsExactlyInAnyOrder("{'n':2}", "{'n':1}");
    assertThat(run.read("job-late")).isEmpty();
  }

  @Test
  void withoutAWindowEachRowUpdatesItsKeyUntilTheKeyIsForgotten() {
    ScriptRun run =
        run(
                "SET 'forget-after' = '1d'; INSERT INTO o SELECT SUM(v) AS s, k FROM t GROUP BY k; INSERT INTO p SELECT DISTINCT k FROM t; INSERT INTO q SELECT COUNT(*) AS n FROM t",
                "'a' 1 0",
                "'a' 2 1")
            .closeWindows();
    assertThat(run.read("p")).containsExactly("{'k':'a'}");
    assertThat(run.read("q")).containsExactly("{'n':1}", "{'n':2}");
    run.send("t", "{'k':'a','v':5,'ts':'" + run.streams().now() + "'}").closeWindows();
    assertThat(run.read("o"))
        .containsExactly("{'s':1,'k':'a'}", "{'s':3,'k':'a'}", "{'s':5,'k':'a'}");
    assertThat(run.messages("o")).extracting(StreamMessage::orderingKey).containsOnly("a");
  }

  @Test
  void stateSurvivesAChangedFilterOrColumnButNotAChangedAggregate() {
    String insert = "INSERT INTO o SELECT SUM(v) AS s" + TUMBLE + BY_KEY;
    assertThat(Sql.compile("job", TABLES + insert, List.of()).stateSignatures())
        .isEqualTo(
            Map.of(
                "o-window",
                "keys [t.k STRING]; aggregates [SUM(t.v)]; arguments [t.v INT]; closes at window_end(t.ts, TUMBLE PT1M); grace PT5S"));
    ScriptRun run = run(insert, "'a' 1 0");
    assertThatThrownBy(
            () -> run.streams().upgrade(Sql.topology("job", TABLES + insert.replace("SUM", "MAX"))))
        .hasMessageContaining("o-window");
    run.streams()
        .upgrade(
            Sql.topology(
                "job",
                TABLES.replace("(k ", "(x INT, k ")
                    + "INSERT INTO o SELECT k, SUM(v) * 10 AS s"
                    + TUMBLE
                    + "WHERE x > 0"
                    + BY_KEY));
    assertThat(run.send("t", "{'x':1,'k':'a','v':2,'ts':1}").closeWindows().read("o"))
        .containsExactly("{'k':'a','s':30}");
  }
}
