package io.escrowmq.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlTrialTest {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  private static SqlMessage message(int second, String json) {
    return new SqlMessage(
        "t",
        "id-" + second,
        "",
        "",
        List.of(),
        Map.of(),
        START.plusSeconds(second),
        START.plusSeconds(second),
        json.replace('\'', '"').getBytes(UTF_8));
  }

  @Test
  void describesJsonAndRawTopics() {
    List<SqlMessage> sample =
        List.of(
            message(
                0, "{'value':1,'a`;':'x','mixed':1,'ts':'2026-01-01T00:00:00Z','r':{'user':[1]}}"),
            message(1, "{'value':2.5,'mixed':'x','ts':'2026-01-01T00:00:01Z'}"));
    assertThat(Sql.describe("t", sample))
        .isEqualTo(
            """
            CREATE TABLE t (
              `value` DECIMAL(18,2),
              `a``;` STRING,
              -- mixed has values of mixed types; STRING reads them all as text
              mixed STRING,
              ts TIMESTAMP(3),
              r ROW<`user` ARRAY<BIGINT>>,
              WATERMARK FOR ts AS ts - INTERVAL '5' SECOND
            );\
            """);
    assertThat(SqlTrial.start("SELECT * FROM t", List.of(), sample).poll()).hasSize(2);
    assertThat(SqlTrial.start("SELECT * FROM t", List.of(), List.of(message(0, "21.5"))).poll())
        .containsExactly(
            new SqlTrial.Result(
                "result", "{\"body\":21.50,\"arrived\":\"2026-01-01T00:00:00Z\"}", false));
  }

  @Test
  void explainsWhyThereAreNoMoreResults() {
    SqlTrial trial =
        SqlTrial.start(
            """
            CREATE TABLE t (v INT, typo INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts);
            SELECT 6 / SUM(v) AS q FROM TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' MINUTE) WHERE v >= 0 GROUP BY window_start, window_end\
            """,
            List.of(),
            List.of(
                message(0, "{'v':1,'ts':'2026-01-01T00:00Z'}"),
                message(1, "{'v':-1,'ts':'2026-01-01T00:00Z'}"),
                message(2, "broken"),
                message(60, "{'v':0,'ts':'2026-01-01T00:01Z'}")));
    trial.feed(
        List.of(
            message(100, "{'v':1,'ts':'2026-01-01T00:00Z'}"),
            message(120, "{'v':2,'ts':'2026-01-01T00:02Z'}")),
        START.plusSeconds(130));
    assertThat(trial.poll()).containsExactly(new SqlTrial.Result("result", "{\"q\":6}", false));
    trial.finish(START.plusSeconds(131));
    assertThat(trial.poll()).containsExactly(new SqlTrial.Result("result", "{\"q\":3}", true));
    SqlTrial.Statistics statistics = trial.statistics();
    assertThat(statistics).isEqualTo(new SqlTrial.Statistics(6, 1, 2, 1, 1, statistics.errors()));
    assertThat(statistics.errors().toString()).contains("not valid JSON", "division by zero");
    assertThat(trial.warnings()).singleElement().asString().contains("member typo");
  }

  @Test
  void aLookupFindsARowThatWasSentAfterTheEvent() {
    Instant later = START.plusSeconds(60);
    SqlMessage row =
        new SqlMessage(
            "u",
            "row",
            "1",
            "",
            List.of(),
            Map.of(),
            later,
            later,
            "{\"a\":1,\"b\":7}".getBytes(UTF_8));
    SqlTrial trial =
        SqlTrial.start(
            "CREATE TABLE u (a INT PRIMARY KEY, b INT); SELECT b FROM t JOIN u FOR SYSTEM_TIME AS OF PROCTIME() USING (a)",
            List.of(),
            List.of(message(0, "{'a':1}"), row));
    assertThat(trial.poll()).containsExactly(new SqlTrial.Result("result", "{\"b\":7}", false));
  }

  @Test
  void findsTheInputTopicsWithoutValidating() {
    assertThat(
            SqlTrial.inputTopics(
                "CREATE TABLE a (x INT) WITH ('topic' = 'a-1'); CREATE VIEW v AS SELECT * FROM a; WITH w AS (SELECT * FROM b) SELECT * FROM v, w, TUMBLE(TABLE c, DESCRIPTOR(ts), INTERVAL '1' HOUR) AS d"))
        .containsExactly("a-1", "b", "c");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          COUNT(*) AS n | TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' MINUTE) GROUP BY window_start, window_end | [true, false, false]
          COUNT(*) AS n | HOP(TABLE t, DESCRIPTOR(ts), INTERVAL '1' MINUTE, INTERVAL '2' MINUTE) GROUP BY window_start, window_end | [true, true, false, false]
          window_start | SESSION(TABLE t, DESCRIPTOR(ts), INTERVAL '10' SECOND) GROUP BY window_start, window_end | [true, false, false]
          COUNT(*) AS n | t | [true, true, true]
          v | t | [false, false, false]
          """)
  void marksTheResultsThatTheStartOfTheSampleCuts(String column, String from, String marks) {
    String script =
        "CREATE TABLE t (v INT, ts TIMESTAMP(3) METADATA FROM 'arrived', WATERMARK FOR ts AS ts); SELECT "
            + column
            + " FROM "
            + from;
    assertThat(incompleteMarks(script, Set.of("t"))).hasToString(marks);
    assertThat(incompleteMarks(script, Set.of())).containsOnly(false);
  }

  private static List<Boolean> incompleteMarks(String script, Set<String> truncatedTopics) {
    SqlTrial trial =
        SqlTrial.start(
            script,
            List.of(),
            List.of(
                message(0, "broken"),
                message(30, "{'v':1}"),
                message(90, "{'v':2}"),
                message(150, "{'v':3}")),
            truncatedTopics);
    trial.finish(START.plusSeconds(1_000));
    return trial.poll().stream().map(SqlTrial.Result::incomplete).toList();
  }
}
