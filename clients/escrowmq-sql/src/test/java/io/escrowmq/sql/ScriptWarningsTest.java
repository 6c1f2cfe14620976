package io.escrowmq.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
}
