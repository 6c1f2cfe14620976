package io.escrowmq.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ScriptWarningsTest {
  private static final String TABLE =
      "CREATE TABLE t (a INT, b INT, ts TIMESTAMP(3) METADATA FROM 'arrived', WATERMARK FOR ts AS ts);\n";

  private static CompiledScript compile(String statements) {
    return Sql.compile("job", TABLE + statements, List.of());
  }

  private static SqlMessage message(String topic, String orderingKey, long arrivedMs) {
    Instant time = Instant.ofEpochMilli(arrivedMs);
    return new SqlMessage(
        topic,
        "",
        orderingKey,
        "",
        List.of(),
        Map.of(),
        time,
        time,
        "{\"a\":1,\"b\":2}".getBytes(UTF_8));
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          CREATE TABLE o (b INT, c INT); INSERT INTO o SELECT a, b FROM t => b goes into the column c
          CREATE TABLE o (a INT, c AS a + 1 COMMENT 'next'); INSERT INTO o SELECT a FROM t => c is not written
          CREATE TABLE u (a INT) WITH ('ordering-key' = 'a'); INSERT INTO o SELECT a FROM t UNION ALL SELECT a FROM u => the producer must set
          INSERT INTO o SELECT a, b FROM t UNION ALL SELECT b, 0 FROM t => b goes into the column a of UNION ALL
          CREATE TABLE o (r ARRAY<ROW<b INT, c INT>>); INSERT INTO o SELECT ARRAY[ROW(a, b)] FROM t => b goes into the field c of r
          SET 'forget-after' = '1d'; INSERT INTO o SELECT a FROM t => has no effect
          CREATE TABLE o (a INT, b INT METADATA FROM 'property.b') WITH ('deliver-to' = 'd'); INSERT INTO o SELECT a, b FROM t => b is not delivered
          """)
  void warnsOfALikelyMistake(String statements, String warning) {
    assertThat(compile(statements).warnings())
        .singleElement()
        .asString()
        .startsWith("line 2: ")
        .contains(warning);
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s", "ARRAY<%s>", "MAP<STRING, ROW<parties ARRAY<%s>>>"})
  void warnsOfSwappedFieldsAtAnyDepth(String nesting) {
    String tables =
        "CREATE TABLE u (p %s, q %s); CREATE TABLE o (p %1$s); INSERT INTO o SELECT "
            .formatted(
                nesting.formatted("ROW<debtor INT, creditor INT>"),
                nesting.formatted("ROW<creditor INT, debtor INT>"));
    for (String query :
        List.of("q FROM u", "p FROM u UNION ALL SELECT q FROM u", "COALESCE(p, q) FROM u")) {
      assertThat(compile(tables + query).warnings())
          .as(query)
          .anyMatch(it -> it.contains("debtor goes into the field creditor"));
    }
    assertThat(compile(tables + "p FROM u").warnings()).noneMatch(it -> it.contains("goes into"));
  }

  @Test
  void aTrialClosesItsLastWindowWithoutFollowingTheClock() {
    SqlTrial trial =
        SqlTrial.start(
            TABLE
                + "SET 'follow-clock' = 'false'; SELECT SUM(b) AS s FROM TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' SECOND) GROUP BY window_start, window_end",
            List.of(),
            List.of(message("t", "k", 1)));
    trial.finish(Instant.ofEpochSecond(60));
    assertThat(trial.poll()).containsExactly(new SqlTrial.Result("result", "{\"s\":2}", true));
  }

  @Test
  void warnsOfRowsWithoutADefinedOrder() {
    CompiledScript script = compile("INSERT INTO o SELECT LAG(a) OVER (ORDER BY ts) AS p FROM t");
    assertThat(script.sampleWarnings(List.of(message("t", "k", 1), message("t", "k", 1))))
        .isEmpty();
    assertThat(script.sampleWarnings(List.of(message("t", "", 1), message("t", "", 1))))
        .singleElement()
        .asString()
        .contains("order is undefined");
  }

  @ParameterizedTest
  @ValueSource(strings = {"WITH ('deliver-to' = 'd')", "; INSERT INTO o SELECT amount FROM p"})
  void warnsOfMembersInAnotherCase(String use) {
    List<SqlMessage> sample =
        Stream.of("{\"amount\":1}", "{\"Amount\":1,\"payer\":{\"IBAN\":\"x\"}}")
            .map(it ->
                new SqlMessage(
                    "p",
                    "",
                    "",
                    "",
                    List.of(),
                    Map.of(),
                    Instant.EPOCH,
                    Instant.EPOCH,
                    it.getBytes(UTF_8)))
            .toList();
    assertThat(
            String.join(
                "\n",
                compile("CREATE TABLE p (amount INT, payer ROW<iban STRING, bic STRING>) " + use)
                    .sampleWarnings(sample)))
        .contains(
            "Amount does not fill amount",
            "payer.IBAN does not fill payer.iban",
            "has the member payer.bic");
  }
}
