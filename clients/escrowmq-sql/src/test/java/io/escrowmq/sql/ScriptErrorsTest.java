package io.escrowmq.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScriptErrorsTest {
  private static final String TABLES =
      "CREATE TABLE t (k STRING, v DECIMAL(9,3), ts TIMESTAMP(3), due TIMESTAMP(3), WATERMARK FOR ts AS ts); CREATE TABLE cents (v DECIMAL(9,2));\n";

  private static void assertRefused(String statement, int line, int column, String reason) {
    assertThatThrownBy(() -> Sql.compile("job", TABLES + statement, List.of()))
        .isInstanceOf(SqlScriptException.class)
        .hasMessageContaining(reason)
        .hasMessageStartingWith("line " + line + ", column " + column + ": ");
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          SELECT x FROM t => 8 => t has k, v, ts, due
          SELECT K FROM t => 8 => case-sensitive
          SELECT k FROM u => 15 => the table u is not declared
          SELECT value FROM t => 8 => backticks: `value`
          SELECT k, COUNT(*) AS count FROM t GROUP BY k => 23 => backticks: `count`
          SELECT user AS u FROM t => 8 => backticks: `user`
          SELECT k FROM t WHERE k = "a" => 27 => write a string as 'text'
          SELECT k FROM t WHERE k = 'a => 27 => closing ' is missing
          SELECT k FROM t WHERE k = 1 => 23 => CAST
          SELECT k FROM t INSERT INTO p SELECT k FROM t => 17 => semicolon
          SELECT UPPER(v) AS u FROM t => 8 => UPPER takes (STRING), not (DECIMAL(9,3))
          SELECT nothing(k) AS u FROM t => 8 => not a supported function
          SELECT CURRENT_TIMESTAMP AS u FROM t => 8 => METADATA FROM 'arrived'
          SELECT HOUR(ts) AS h FROM t => 8 => table.local-time-zone
          SELECT due - ts AS h FROM t => 8 => TIMESTAMPDIFF
          SELECT REGEXP(k, '((a{999}){999}){999}') AS h FROM t => 8 => too large
          SELECT CAST(v AS DECIMAL(38,37)) * v AS p FROM t => 8 => ROUND a factor
          SELECT k FROM t WHERE k IN (SELECT k FROM t) => 29 => use a join
          SELECT k FROM t ORDER BY k => 26 => ROW_NUMBER
          SELECT SUM(v) OVER (w ROWS 1 PRECEDING) AS s FROM t WINDOW w AS (ORDER BY ts) => 20 => cannot extend
          SELECT SUM(v) FILTER (WHERE v > 0) OVER (ORDER BY ts) AS s FROM t => 8 => CASE WHEN
          SELECT ts + INTERVAL '0.0005' SECOND AS s FROM t => 13 => three decimal places
          SELECT DATE_FORMAT(ts, 'YYYY-MM-dd') AS s FROM t => 8 => week-based year
          SELECT DATE_FORMAT(ts, 'yyyy-MM-DD') AS s FROM t => 8 => day of the year
          SELECT DATE_FORMAT(ts, '%H:%m') AS s FROM t => 8 => yyyy-MM-dd HH:mm:ss
          SELECT TO_TIMESTAMP(k, 'yyyy-MM-dd hh:mm') AS s FROM t; SET 'table.local-time-zone' = 'UTC' => 8 => hh without AM
          SELECT k FROM t emit changes => 22 => remove EMIT CHANGES
          SELECT k FROM t WINDOW TUMBLING (SIZE 1 MINUTE) => 33 => FROM TUMBLE(
          SELECT window_start, COUNT(*) AS n FROM TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' HOUR) GROUP BY window_start => 1 => never close
          WITH cents AS (SELECT v FROM t) SELECT k FROM t JOIN cents FOR SYSTEM_TIME AS OF t.ts USING (v) => 54 => cannot read a WITH query
          SELECT k FROM t RIGHT JOIN UNNEST(ARRAY[v]) AS u (e) ON TRUE => 23 => CROSS JOIN
          SELECT * FROM t MATCH_RECOGNIZE (ORDER BY ts MEASURES MATCH_ROWTIME(due) AS m AFTER MATCH SKIP TO NEXT ROW PATTERN (A) WITHIN INTERVAL '1' HOUR DEFINE A AS v > 0) => 55 => takes no argument
          SELECT k FROM t GROUP BY k, TUMBLE(ts, INTERVAL '1' HOUR) => 29 => FROM TABLE(TUMBLE
          SELECT k FROM t GROUP BY k HAVING COUNT(*) > 1 => 1 => rows are updated
          SELECT k FROM TUMBLE(TABLE t, DESCRIPTOR(due), INTERVAL '1' HOUR) => 42 => WATERMARK
          SELECT k FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' DAY)) => 21 => table.local-time-zone
          """)
  void refusesAQuery(String query, int column, String reason) {
    assertRefused("INSERT INTO o\n" + query, 3, column, reason);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          INSERT INTO cents SELECT v FROM t => 1 => would lose decimal places
          INSERT INTO cents SELECT k, v FROM t => 1 => has 2 columns
          INSERT INTO o SELECT v + 1 FROM t => 1 => has no name
          INSERT INTO o SELECT COUNT(*) AS n FROM t GROUP BY k => 1 => select all columns of GROUP BY
          SELECT k FROM t => 1 => INSERT INTO
          SET 'parallelism' = '2' => 1 => unknown setting
          CREATE STREAM u (a INT) => 1 => write CREATE TABLE
          INSERT INTO o SELECT ts, due FROM t; INSERT INTO o SELECT due, ts FROM t => 38 => due goes into the column ts
          SET 'forget-after' = '30' => 1 => not a duration
          CREATE TABLE u (a INT) WITH ('connector' = 'kafka') => 30 => no connectors
          CREATE TABLE u (a INT, b INT) WITH ('format' = 'raw') => 1 => one column
          CREATE TABLE u (a TIME) => 19 => not supported
          CREATE TABLE u (k STRING) WITH ('topic' = 't'); INSERT INTO o SELECT k FROM t UNION ALL SELECT k FROM u => 103 => share their watermark
          CREATE TABLE u (a INT, a INT) => 24 => occurs twice
          CREATE TABLE card-payments (a INT) => 14 => backticks
          CREATE TABLE u (a INT); INSERT INTO u SELECT a FROM u => 1 => both reads and writes
          """)
  void refusesAStatement(String statement, int column, String reason) {
    assertRefused(statement, 2, column, reason);
  }

  @Test
  void refusesScriptsBeyondTheLimits() {
    assertRefused(" ".repeat(Sql.MAX_SCRIPT_BYTES), 1, 1, "64 KiB");
    assertRefused("SELECT " + "(".repeat(33), 2, 40, "32 deep");
    assertRefused(
        "INSERT INTO o\nSELECT v" + " + v".repeat(200) + " AS s FROM t", 3, 8, "too deep");
  }

  @Test
  void aBareTopologyRefusesSettingsThatItCannotCarry() {
    assertThatThrownBy(
            () -> Sql.topology("job", "CREATE TABLE a (x INT) WITH ('deliver-to' = 'desk')"))
        .hasMessageContaining("write a listener");
    assertThatThrownBy(() ->
            Sql.topology("job", TABLES + "SET 'on-error' = 'skip'; INSERT INTO o SELECT k FROM t"))
        .hasMessageContaining("Sql.compile");
  }

  @Test
  void aDamagedScriptCompilesOrIsRefusedWithAPlace() {
    List<String> scripts =
        List.of(
            "CREATE TABLE u ( a ROW < b ARRAY < INT > > , p STRING METADATA FROM 'tag' , c AS UPPER ( p ) ) WITH ( 'tags' = '+/x' ) ; INSERT INTO o SELECT c , e FROM u CROSS JOIN UNNEST ( u.a.b ) AS x ( e ) WHERE e IN ( 1 , NULL )",
            "INSERT INTO o SELECT LISTAGG ( DISTINCT JSON_VALUE ( k , '$.a' RETURNING CHAR ( 3 ) DEFAULT 'x' ON EMPTY NULL ON ERROR ) , ';' ) AS a , MAX ( TO_TIMESTAMP_LTZ ( v , 6 ) ) AS b , MIN ( TO_DATE ( CONVERT_TZ ( ts , 'UTC' , k ) , 'yyyyMMdd' ) ) AS c , VAR_POP ( v ) AS d FROM t",
            "INSERT INTO o SELECT k , SUM ( CASE WHEN v > 0 THEN ROUND ( v , 1 ) END ) AS s FROM TABLE ( HOP ( TABLE t , DESCRIPTOR ( ts ) , INTERVAL '1' HOUR , INTERVAL '2' HOUR ) ) GROUP BY k , window_start , window_end",
            "INSERT INTO o SELECT * FROM t MATCH_RECOGNIZE ( PARTITION BY k ORDER BY ts MEASURES COUNT ( * ) AS n AFTER MATCH SKIP TO LAST B PATTERN ( A { 2 , } B ) WITHIN INTERVAL '1' HOUR DEFINE B AS B.v > PREV ( A.v , 1 ) )");
    Random random = TestSeeds.random();
    for (String script : scripts) {
      assertThat(Sql.compile("job", TABLES + script, List.of()).outputs()).hasSize(1);
      for (int round = 0; round < (Boolean.getBoolean("escrowmq.campaign") ? 3_000 : 40); round++) {
        String[] words = script.split(" ", -1);
        words[random.nextInt(words.length)] =
            random.nextInt(5) == 0 ? "" : words[random.nextInt(words.length)];
        compileOrRefuse(String.join(" ", words));
      }
    }
  }

  @Tag("campaign")
  @FuzzTest(maxDuration = "60s")
  void fuzz(byte[] bytes) {
    compileOrRefuse(new String(bytes, UTF_8));
  }

  private static void compileOrRefuse(String script) {
    try {
      assertThat(Sql.compile("job", TABLES + script, List.of()).outputs()).isNotEmpty();
    } catch (RuntimeException e) {
      assertThat(e)
          .as(script)
          .isInstanceOf(SqlScriptException.class)
          .hasMessageMatching("(?s)line [1-9]\\d*, column [1-9]\\d*: .+");
    }
  }
}
