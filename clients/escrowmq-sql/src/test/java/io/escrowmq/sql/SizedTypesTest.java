package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.Timestamps;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** CHAR(n) and TIMESTAMP(p). */
class SizedTypesTest {
  private static final String TABLE =
      "SET 'table.local-time-zone' = 'UTC'; CREATE TABLE t (c CHAR(3), t0 TIMESTAMP(0), t3 TIMESTAMP(3), t6 TIMESTAMP(6), t9 TIMESTAMP_LTZ(9));";
  private static final String EVENTS =
      """
      CREATE TABLE e (k INT, id STRING, ts TIMESTAMP(6), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND) WITH ('epoch' = 'seconds');
      CREATE TABLE r (k INT PRIMARY KEY, ts TIMESTAMP(6), WATERMARK FOR ts AS ts);
      INSERT INTO o
      """;
  private static final ExpressionEvaluator EVALUATOR = new ExpressionEvaluator(TABLE);
  private static final String ROW =
      "{'c':'EU','t0':%s,'t3':%<s,'t6':%<s,'t9':%<s}"
          .formatted("'2026-01-31T12:00:00.123456789Z'")
          .replace('\'', '"');

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          c || CAST(c AS CHAR(3)) || CAST('EURO' AS CHARACTER(3)) => EUEU EUR
          c = 'EU' => true
          CAST(1234 AS CHAR(3)) => error: longer than 3
          CAST(c AS CHAR) => refused: CHAR(n)
          CAST(c AS ROW<a INT>) => refused: ROW(id BIGINT, name STRING)
          CAST(ROW(1, c) AS ROW(id BIGINT, name STRING)) => [1, EU]
          t0 => 2026-01-31T12:00:00Z
          t6 => 2026-01-31T12:00:00.123456Z
          t9 => 2026-01-31T12:00:00.123456789Z
          t0 < t3 AND t3 < t6 AND t6 < t9 AND t3 = CAST(t3 AS TIMESTAMP(6)) => true
          t6 = TIMESTAMP '2026-01-31 12:00:00.123456' AND t0 < '2026-01-31 12:00:00.000001' => true
          CAST(t9 AS TIMESTAMP(4)) => 2026-01-31T12:00:00.123400Z
          CAST(t6 AS STRING) || '/' || CAST(t0 AS STRING) => 2026-01-31 12:00:00.123456/2026-01-31 12:00:00
          GREATEST(t3, t6, t0) => 2026-01-31T12:00:00.123456Z
          CASE WHEN c = '' THEN t3 ELSE t6 END => 2026-01-31T12:00:00.123456Z
          ARRAY[t0, t6][2] => 2026-01-31T12:00:00.123456Z
          t6 - INTERVAL '0.1' SECOND => 2026-01-31T12:00:00.023456Z
          t6 + INTERVAL '1' MONTH => 2026-02-28T12:00:00.123456Z
          t0 + INTERVAL '0.1' SECOND => refused: higher precision
          TIMESTAMPADD(HOUR, 0, t6) => 2026-01-31T12:00:00.123456Z
          TIMESTAMPADD(MILLISECOND, 1, t6) => 2026-01-31T12:00:00.124456Z
          TIMESTAMPADD(MICROSECOND, 1, t3) => 2026-01-31T12:00:00.123001Z
          TIMESTAMPDIFF(MICROSECOND, t3, t9) => 456
          CEIL(t6 TO MILLISECOND) => 2026-01-31T12:00:00.124Z
          DATE_FORMAT(t6, 'ss.SSSSSS') => 00.123456
          TO_TIMESTAMP('20260131120000123456', 'yyyyMMddHHmmssSSSSSS') => 2026-01-31T12:00:00.123456Z
          TO_TIMESTAMP('2026-01-31 12:00:00.123456') => 2026-01-31T12:00:00.123456Z
          TO_TIMESTAMP_LTZ(-1, 6) => 1969-12-31T23:59:59.999999Z
          TO_TIMESTAMP_LTZ(1.000001, 0) => 1970-01-01T00:00:01.000001Z
          CAST(t6 AS TIMESTAMP(10)) => refused: up to 9
          TIMESTAMP 'noon' => refused: Illegal TIMESTAMP literal
          """)
  void evaluates(String sql, String expected) {
    EVALUATOR.assertResult(sql, ROW, expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          SELECT MIN(ts) x FROM TUMBLE(TABLE e, DESCRIPTOR(ts), INTERVAL '1' SECOND) GROUP BY window_start, window_end => 1970-01-01T00:00:00.999998Z 1970-01-01T00:00:01Z
          SELECT id x FROM e QUALIFY ROW_NUMBER() OVER (PARTITION BY k ORDER BY ts) = 1 => a
          SELECT LISTAGG(id, '') OVER (ORDER BY ts ROWS 1 PRECEDING) x FROM e => a ab bc
          SELECT FIRST_VALUE(id) || LAST_VALUE(id) || LISTAGG(id) x FROM TUMBLE(TABLE e, DESCRIPTOR(ts), INTERVAL '1' SECOND) GROUP BY window_start, window_end => aba,b ccc
          SELECT LISTAGG(id, '') x FROM e => b ab abc
          SELECT p.id || q.id x FROM e p JOIN e q ON p.k = q.k AND q.ts > p.ts AND q.ts < p.ts + INTERVAL '0.001' SECOND => ab ac bc
          SELECT id x FROM (SELECT id, CAST(ts AS TIMESTAMP(3)) u FROM e UNION ALL SELECT id, ts FROM e) WHERE u > '1970-01-01T00:00:00.999998Z' => b c c
          """)
  void anEventTimeKeepsItsMicroseconds(String query, String expected) {
    ScriptRun run =
        ScriptRun.of(EVENTS + query)
            .send("e", "1", "{'k':1,'id':'b','ts':0.999999}")
            .send("e", "1", "{'k':1,'id':'a','ts':0.999998}")
            .send("e", "1", "{'k':1,'id':'c','ts':1}");
    assertThat(run.closeWindows().read("o"))
        .containsExactlyInAnyOrder(expected.replaceAll("[^ ]+", "{'x':'$0'}").split(" ", -1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT COUNT(*) OVER (ORDER BY ts) x FROM e",
        "SELECT COUNT(*) x FROM SESSION(TABLE e, DESCRIPTOR(ts), INTERVAL '1' SECOND) GROUP BY window_start, window_end",
        "SELECT id FROM e JOIN r FOR SYSTEM_TIME AS OF e.ts ON e.k = r.k",
        "SELECT * FROM e MATCH_RECOGNIZE (ORDER BY ts MEASURES A.id AS x AFTER MATCH SKIP PAST LAST ROW PATTERN (A) WITHIN INTERVAL '1' HOUR DEFINE A AS TRUE)"
      })
  void aStepThatWouldIgnoreMicrosecondsIsRefused(String query) {
    assertThatThrownBy(() -> ScriptRun.of(EVENTS + query))
        .hasMessageContaining("ts_ms AS CAST(ts AS TIMESTAMP(3))");
  }

  @Test
  void paddingIsPartOfAStateSignature() {
    assertThat(
            Sql.compile(
                    "job",
                    TABLE + "INSERT INTO o SELECT DISTINCT CAST(c AS CHAR(5)) x FROM t",
                    List.of())
                .stateSignatures()
                .get("o-distinct"))
        .contains("AS CHAR(5)");
  }

  @Test
  void nothingIsCutOffImplicitly() {
    assertThatThrownBy(
            () -> ScriptRun.of(EVENTS + "WITH v AS (SELECT id FROM e) SELECT LISTAGG(id) x FROM v"))
        .hasMessageContaining("lacks the WATERMARK column");
    EVALUATOR.assertResult("c", "{\"c\":\"EURO\"}", "error: longer than 3");
    assertThatThrownBy(() ->
            ScriptRun.of(
                TABLE + "CREATE TABLE o (ts TIMESTAMP(3)); INSERT INTO o SELECT t6 FROM t"))
        .hasMessageContaining("CAST(... AS TIMESTAMP(3))");
  }

  @Test
  void aScriptWithoutAFinerTypeStaysInMilliseconds() {
    String script =
        """
        SET 'table.local-time-zone' = 'UTC'; CREATE TABLE t (s STRING);
        INSERT INTO o SELECT TIMESTAMP '2026-01-31 12:00:00' AS a, TIMESTAMP '9999-12-31 23:59:59.999999' AS b,
          TO_TIMESTAMP(s) AS c, TO_TIMESTAMP_LTZ(1.000001, 0) AS d FROM t;
        """;
    assertThat(Sql.compile("job", script, List.of()).outputs().get(0).columns())
        .extracting(SqlColumn::type)
        .containsOnly("TIMESTAMP(3)");
    assertThat(ScriptRun.of(script).send("t", "{}").read("o"))
        .singleElement()
        .asString()
        .contains("23:59:59.999Z");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TO_TIMESTAMP_LTZ(ABS(n), 6) = TIMESTAMP '1970-01-01 00:00:00.000001'",
        "TIMESTAMPDIFF(NANOSECOND, TIMESTAMP '2026-01-01 00:00:00', TO_TIMESTAMP('2026-01-01 00:00:00.000000001')) = n"
      })
  void aFinerUnitAlsoKeepsTheDigitsOfText(String condition) {
    ScriptRun run =
        ScriptRun.of(
            "SET 'table.local-time-zone' = 'UTC'; CREATE TABLE t (n BIGINT); INSERT INTO o SELECT n FROM t WHERE "
                + condition);
    assertThat(run.send("t", "{'n':1}").read("o")).containsExactly("{'n':1}");
  }

  @Test
  void microsecondsSurviveKeysStateAndJavaFunctions() {
    ScriptRun run =
        ScriptRun.of(
            """
            CREATE TABLE t (ts TIMESTAMP(6), coarse TIMESTAMP(0)) WITH ('epoch' = 'millis');
            CREATE TABLE o (ts TIMESTAMP(6), n BIGINT, coarse TIMESTAMP(0)) WITH ('epoch' = 'seconds');
            INSERT INTO o SELECT same(ts), COUNT(*), MAX(coarse) FROM t GROUP BY same(ts);
            """,
            SqlFunction.of("same", List.of("TIMESTAMP(6)"), "TIMESTAMP(6)", it -> it.get(0)));
    List.of("1.001", "1", "1.0019").forEach(it -> run.send("t", "{'coarse':2500,'ts':" + it + "}"));
    assertThat(run.read("o"))
        .containsExactlyInAnyOrder(
            "{'ts':0.001001,'n':1,'coarse':2}",
            "{'ts':0.001,'n':1,'coarse':2}",
            "{'ts':0.001001,'n':2,'coarse':2}");
  }

  @Test
  void onlyAFractionOfAMillisecondHasItsOwnStoredForm() {
    Row row =
        Row.of(
            Timestamps.value(Instant.ofEpochMilli(1), SqlTypes.timestamp(6)),
            Timestamps.value(Instant.ofEpochSecond(1, 1_000), SqlTypes.timestamp(6)));
    byte[] stored = HexFormat.of().parseHex("020402020b02d00f");
    assertThat(RowFormat.INSTANCE.encode(row)).isEqualTo(stored);
    assertThat(RowFormat.INSTANCE.decode(stored)).isEqualTo(row);
  }
}
