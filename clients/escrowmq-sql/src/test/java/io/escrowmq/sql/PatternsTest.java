package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.TestStreams;
import io.escrowmq.streams.Topology;
import io.escrowmq.streams.internal.StoreHints;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PatternsTest {
  private static final String SCRIPT =
      """
      CREATE TABLE t (k STRING, v INT, r ROW<v INT>, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND) WITH ('epoch' = 'seconds');
      INSERT INTO o SELECT x FROM t MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts, v DESC MEASURES %s AS x
        AFTER MATCH SKIP %s PATTERN (%s) WITHIN INTERVAL '10' SECOND DEFINE %s)\
      """;

  /** A row is a value and a time in seconds. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          COUNT(A.v); PAST LAST ROW; A{3,} B; A AS A.v < 2, B AS B.v > 500; 1@1 1@2 900@5 1@3 1@4; 4
          COUNT(B.*); PAST LAST ROW; A B* C; B AS v > 0, C AS v > 1; 0@1 2@2 2@3 0@4; 1
          A.r.v; PAST LAST ROW; A B; B AS B.r.v > A.r.v; 1@0 2@10 3@19.999; 2
          B.v; PAST LAST ROW; A B?; A AS v = 1, B AS v = 2; 1@0 2@1 1@2; 2 null
          SUM(v); TO NEXT ROW; A B+; B AS B.v > PREV(B.v); 1@0 2@1 4@2 0@3; 7 6
          FIRST(A.v, 1) * 10 + LAST(A.v, 2); PAST LAST ROW; A+ B; A AS SUM(A.v) < 7; 1@0 2@1 3@2 4@3; 21
          B.v; PAST LAST ROW; A B; A AS v = 5, B AS v = PREV(A.v); 3@0 5@1 3@2; 3
          A.v; TO LAST B; A B; A AS TRUE; 1@0 3@0 2@0; 3 2
          AVG(A.v); PAST LAST ROW; A+ B; B AS B.v > 2 * AVG(A.v); 9@0 1@1 2@2 4@3; 1.500000
          EXTRACT(EPOCH FROM MATCH_ROWTIME()); PAST LAST ROW; A B; A AS TRUE; 1@1 1@4; 4
          """)
  void matchesAcrossCrashes(
      String measure, String skip, String pattern, String conditions, String rows, String results) {
    ScriptRun run = ScriptRun.of(SCRIPT.formatted(measure, skip, pattern, conditions));
    for (String row : rows.split(" ", -1)) {
      run.send("t", row.replaceFirst("(.+)@(.+)", "{'k':'a','v':$1,'r':{'v':$1},'ts':$2}"))
          .streams()
          .crash();
    }
    assertThat(run.closeWindows().read("o"))
        .containsExactlyElementsOf(
            Arrays.stream(results.split(" ", -1)).map(it -> "{'x':" + it + "}").toList());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          (A B); (A* B?); no rows at all
          (A B); ((A?)+ B); can be empty
          (A B); (A{201} B); 200 steps
          (A B); (PERMUTE(A, B)); list the alternatives
          (A B); (^A B); remove ^
          AFTER MATCH SKIP TO NEXT ROW; ''; add AFTER MATCH
          WITHIN INTERVAL '10' SECOND; ''; add WITHIN
          AFTER; ALL ROWS PER MATCH AFTER; ONE ROW PER MATCH
          NEXT ROW; FIRST A; first row of the match
          A.v; C.v; the variables are A, B
          A.v; NEXT(A.v); use PREV
          """)
  void refuses(String part, String replacement, String reason) {
    assertThatThrownBy(() ->
            ScriptRun.of(
                SCRIPT
                    .formatted("A.v", "TO NEXT ROW", "A B", "B AS v > 0")
                    .replace(part, replacement)))
        .isInstanceOf(SqlScriptException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void theStoredStateAndItsSignatureStayTheSame() {
    CompiledScript script =
        Sql.compile(
            "job", SCRIPT.formatted("AVG(A.v)", "PAST LAST ROW", "A+ B", "B AS v > 5"), List.of());
    assertThat(script.stateSignatures())
        .isEqualTo(
            Map.of(
                "o-pattern",
                "keys [t.k STRING]; pattern (A){1,} B; within PT10S; skip PAST_LAST_ROW *; conditions [true, >(CURRENT(*: t.v), 5)]; values [CURRENT(*: t.v), AVG(A: t.v)]; grace PT5S; columns [t.ts TIMESTAMP(3), t.v INT, t.k STRING]"));
    Topology topology = script.applicationTopology();
    assertThatThrownBy(
            () -> topology.processorState("o-pattern", RowFormat.INSTANCE, RowFormat.INSTANCE))
        .hasMessageContaining("cannot be queried");
    StoreHints.of(topology).changelogStores().clear();
    TestStreams streams = TestStreams.of(topology, Instant.EPOCH, script::configure);
    Table<Row, Row> state =
        topology.processorState("o-pattern", RowFormat.INSTANCE, RowFormat.INSTANCE);
    streams.send("t", ScriptRun.message("{'k':'a','v':3,'ts':0}"));
    streams.advance(Duration.ofSeconds(12));
    assertThat(streams.get(state, Row.of("a")).orElseThrow())
        .hasToString(
            "[1, [[1, 9999, [[2, 2, [null, [1, 3]]], [4, 2, [null, [1, 3]]]], null]], []]");
    streams.advance(Duration.ofMinutes(1));
    assertThat(streams.get(state, Row.of("a"))).isEmpty();
  }
}
