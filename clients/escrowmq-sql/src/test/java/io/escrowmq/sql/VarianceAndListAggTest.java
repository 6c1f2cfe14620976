package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.sql.expression.AggregateFunction;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import org.apache.calcite.sql.SqlKind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class VarianceAndListAggTest {
  private static final String TABLE =
      "CREATE TABLE t (k STRING, s STRING, v DECIMAL(30,2), f AS CAST(v AS DOUBLE), ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' MINUTE) WITH ('epoch' = 'seconds');";

  /** Sends large values with a small spread, out of order. The last row joins two sessions. */
  private static List<String> results(String query) {
    return ScriptRun.of(TABLE + "INSERT INTO o " + query)
        .send("t", "{'s':'c','v':1000000000000.07,'ts':9}")
        .send("t", "{'s':'a','v':1000000000000.07,'ts':10}")
        .send("t", "{'s':'a','v':1000000000000.01,'ts':1}")
        .send("t", "{'ts':2}")
        .send("t", "{'s':'b','v':1000000000001.50,'ts':5}")
        .closeWindows()
        .read("o");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "t GROUP BY k",
        "TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' MINUTE) GROUP BY window_start, window_end",
        "HOP(TABLE t, DESCRIPTOR(ts), INTERVAL '5' SECOND, INTERVAL '20' SECOND) GROUP BY window_start, window_end HAVING COUNT(*) = 5",
        "SESSION(TABLE t PARTITION BY k, DESCRIPTOR(ts), INTERVAL '5' SECOND) GROUP BY k, window_start, window_end"
      })
  void everyGroupingGivesTheValuesOfPostgres(String from) {
    String key = from.startsWith("t ") ? "k, " : "";
    assertThat(
            results(
                "SELECT "
                    + key
                    + "VAR_POP(v) a, VAR_SAMP(v) b, STDDEV_POP(v) c, STDDEV_SAMP(v) d, stddev(DISTINCT v) e, VARIANCE(f) f FROM "
                    + from))
        .last()
        .asString()
        .endsWith("'a':0.394819,'b':0.526425,'c':0.628346,'d':0.725552,'e':0.843465,'f':0.526425}");
    assertThat(
            results(
                "SELECT "
                    + key
                    + "LISTAGG(s) a, LISTAGG(DISTINCT s, '; ') b, LISTAGG(s, '') FILTER (WHERE s > 'a') c, LISTAGG(k) d FROM "
                    + from))
        .last()
        .asString()
        .endsWith("'a':'a,b,c,a','b':'a; b; c','c':'bc','d':null}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ROWS 2", "RANGE INTERVAL '7' SECOND"})
  void framesGiveTheValuesOfPostgres(String frame) {
    assertThat(
            results(
                "SELECT STDDEV_POP(v) OVER w a, VAR_SAMP(v) OVER w b, LISTAGG(s, '-') OVER w c FROM t WINDOW w AS (PARTITION BY k ORDER BY ts "
                    + frame
                    + " PRECEDING)"))
        .containsExactly(
            "{'a':0.000000,'b':null,'c':'a'}",
            "{'a':0.000000,'b':null,'c':'a'}",
            "{'a':0.745000,'b':1.110050,'c':'a-b'}",
            "{'a':0.715000,'b':1.022450,'c':'b-c'}",
            "{'a':0.674108,'b':0.681633,'c':'b-c-a'}");
  }

  @Test
  void theRowThatExceedsALimitFailsAndTheWindowStillCloses() {
    ScriptRun run =
        ScriptRun.of(
            TABLE
                + "SET 'on-error' = 'skip'; INSERT INTO o SELECT VAR_POP(v) v, CHAR_LENGTH(LISTAGG(s)) n FROM TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' MINUTE) GROUP BY window_start, window_end");
    run.send("t", "{'v':1e20,'ts':1}").send("t", "{'v':0,'ts':1}");
    run.send("t", "{'s':'" + "中".repeat(65_536) + "','ts':1}").send("t", "{'s':'','ts':1}");
    assertThat(run.closeWindows().read("o")).containsExactly("{'v':0.000000,'n':65536}");
  }

  @Test
  void accumulatorsKeepTheirStoredForm() {
    AggregateFunction list =
        AggregateFunction.of(SqlKind.LISTAGG, false, SqlTypes.STRING, ScriptPosition.START);
    AggregateFunction variance =
        AggregateFunction.of(SqlKind.VAR_POP, false, SqlTypes.DOUBLE, ScriptPosition.START);
    assertThat(
            HexFormat.of()
                .formatHex(
                    RowFormat.INSTANCE.encode(
                        Row.of(list.add(null, "a", 1L), variance.add(null, 0.5, 1L)))))
        .isEqualTo("0204" + "09020806020206026106022c" + "08060202030a02033204");
    assertThatThrownBy(() -> list.add(Collections.nCopies(1_000, Row.of(1L, "a", ",")), "a", 1L))
        .hasMessageContaining("more than 1000 values");
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          LISTAGG(s, k) => must be a constant
          LISTAGG(v) => convert one with CAST
          LISTAGG(s) WITHIN GROUP (ORDER BY v) => orders its values by event time
          STRING_AGG(s, ',') => use LISTAGG
          """)
  void refuses(String call, String reason) {
    assertThatThrownBy(() -> results("SELECT " + call + " x FROM t")).hasMessageContaining(reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"to_date", "convert_tz", "listagg", "stddev", "variance"})
  void aJavaFunctionOrColumnKeepsANameThatAReleaseAllowed(String name) {
    String script =
        "CREATE TABLE t (# STRING); INSERT INTO o SELECT #(#) AS x FROM t".replace("#", name);
    String message = "{'" + name + "':'a'}";
    SqlFunction own = SqlFunction.of(name, List.of("STRING"), "STRING", it -> it.get(0) + "!");
    assertThat(ScriptRun.of(script, own).send("t", message).read("o"))
        .containsExactly("{'x':'a!'}");
    assertThat(ScriptRun.of(script.replace(name + "(", "(")).send("t", message).read("o"))
        .containsExactly("{'x':'a'}");
    assertThatThrownBy(() -> ScriptRun.of(script, own, own)).hasMessageContaining("already");
  }
}
