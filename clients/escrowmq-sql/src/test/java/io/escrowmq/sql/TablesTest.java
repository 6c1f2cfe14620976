package io.escrowmq.sql;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.streams.StreamMessage;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.apache.calcite.avatica.util.ByteString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Formats, metadata and the operators without state. */
class TablesTest {
  private static final String COLUMNS =
      "CREATE TABLE t (id INT NOT NULL, amount DECIMAL(22,2), ts TIMESTAMP(3), r ROW<a ARRAY<STRING>>);";
  private static final UnaryOperator<String> AMOUNT =
      new ExpressionEvaluator(COLUMNS).compile("amount");

  @Test
  void readsAndWritesExactValues() {
    ScriptRun run = ScriptRun.of(COLUMNS + "INSERT INTO o SELECT * FROM t WHERE id > 0");
    run.send(
        "t",
        "{'id':1,'amount':12345678901234567890.1,'ts':'2026-01-01T01:00:00.1239+01:00','other':[{}],'r':{'a':[{'x':1.10},null]}}");
    run.send("t", "\uFEFF{'id':'2','amount':'0.100'}\r\n").send("t", "{'id':0}");
    run.streams().sendBytes("t", 0, "", "{\"id\":3}".getBytes(UTF_16));
    assertThat(run.read("o"))
        .containsExactly(
            "{'id':1,'amount':12345678901234567890.10,'ts':'2026-01-01T00:00:00.123Z','r':{'a':['{\\'x\\':1.10}',null]}}",
            "{'id':2,'amount':0.10,'ts':null,'r':null}",
            "{'id':3,'amount':null,'ts':null,'r':null}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      textBlock =
          """
          {"ID":1} => column id is missing
          {"id":1.5} => more decimal places than INT
          {"id":3000000000} => out of range
          {"id":1,"amount":0.001} => more decimal places
          {"id":1,"amount":"1,50"} => not a number
          {"id":1,"id":2} => occurs twice
          {"id":1,"ts":"2026-01-01 00:00:00"} => has no offset
          {"id":1,"ts":1767225600000} => epoch
          {"id":1,"r":{"a":1}} => column r: field a: expected an array
          {"id":1}{"id":2} => more than one JSON value
          {"id": => not valid JSON
          21.5 => not a JSON object
          """)
  void namesTheCauseOfAMisfit(String json, String cause) {
    assertThat(AMOUNT.apply(json)).contains("does not fit table t (line 1)", cause);
  }

  @Test
  void namesTheHeaderOfASchemaRegistry() {
    namesTheCauseOfAMisfit("\0\0\0\0\1{'a':1}", "schema registry");
  }

  @Test
  void aDamagedMessageIsReadOrFailsWithACause() {
    Random random = TestSeeds.random();
    for (int round = 0; round < 1_000; round++) {
      byte[] body =
          "{\"id\":1,\"amount\":1.5e1,\"ts\":\"2026-01-01T00:00:00Z\",\"r\":{\"a\":[[1],null]}}"
              .getBytes(UTF_8);
      body[random.nextInt(body.length)] =
          random.nextBoolean() ? (byte) random.nextInt() : body[random.nextInt(body.length)];
      fuzz(body);
    }
  }

  @Tag("campaign")
  @FuzzTest(maxDuration = "60s")
  void fuzz(byte[] body) {
    assertThat(AMOUNT.apply(new String(body, UTF_8)))
        .matches("(?s)NULL|-?\\d+\\.\\d\\d|error: the message does not fit.+");
  }

  @Test
  void aFailingRowFollowsOnError() {
    String script = COLUMNS + "\nINSERT INTO o SELECT 6 / id AS q FROM t;";
    assertThatThrownBy(() -> ScriptRun.of(script).send("t", "{'id':0}"))
        .hasMessageContainingAll("parked", "line 2, column 22: division by zero");
    ScriptRun run =
        ScriptRun.of(script + "SET 'on-error' = 'dead-letter'")
            .send("t", "{'id':0}")
            .send("t", "{'id':2}");
    assertThat(run.streams().deadLetters())
        .singleElement()
        .asString()
        .startsWith("line 2, column 22");
    assertThat(run.read("o")).containsExactly("{'q':3}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void acceptsAScriptFromAWindowsEditor(String charset) {
    String script =
        "\uFEFF-- it's; a comment\r\ncreate temporary table t (`value` int);\r\n\r\nexecute statement set begin\r\n\tinsert into o /* ; */ select `value`, 'ü;--' as s from t; end;";
    assertThat(
            ScriptRun.of(Sql.scriptText(script.getBytes(Charset.forName(charset))))
                .send("t", "{'value':1}")
                .read("o"))
        .containsExactly("{'value':1,'s':'ü;--'}");
  }

  @Test
  void readsAndWritesMetadata() {
    ScriptRun run =
        ScriptRun.of(
            """
            CREATE TABLE temps (c DOUBLE, path STRING METADATA FROM 'tag', n INT METADATA FROM 'property.n') WITH ('topic' = 'plant', 'format' = 'raw', 'tags' = '+/temp');
            CREATE TABLE doors (state STRING, ts TIMESTAMP(3) METADATA FROM 'arrived') WITH ('topic' = 'plant', 'format' = 'raw', 'tags' = 'door/#');
            CREATE TABLE fans (state STRING, path STRING METADATA FROM 'tag', n INT METADATA FROM 'property.m') WITH ('format' = 'raw', 'ordering-key' = 'path, n');
            INSERT INTO fans SELECT IF(c > 30, 'on', 'off'), SPLIT_INDEX(path, '/', 0) || '/set', n + 1 FROM temps;
            INSERT INTO o SELECT * FROM doors\
            """);
    run.send("plant", ScriptRun.message("31.5\n").withTag("7/temp").withProperty("n", "1"))
        .send("plant", ScriptRun.message("open").withTag("door/1/a"));
    assertThat(run.messages("fans"))
        .containsExactly(
            StreamMessage.of("on")
                .withTag("7/set")
                .withProperty("m", "2")
                .withOrderingKey("7%2Fset/2"));
    assertThat(run.read("o")).containsExactly("{'state':'open','ts':'2027-01-01T00:00:00Z'}");
  }

  @Test
  void aPrimaryKeyIsTheOrderingKeyAndNeedsAValue() {
    ScriptRun run =
        ScriptRun.of(
            "SET 'on-error' = 'dead-letter'; CREATE TABLE t (k STRING); CREATE TABLE o (k STRING PRIMARY KEY); INSERT INTO o SELECT k FROM t");
    run.send("t", "input", "{'k':'a/b'}").send("t", "input", "{'k':''}").send("t", "{}");
    assertThat(run.messages("o")).extracting(StreamMessage::orderingKey).containsExactly("a/b");
    assertThat(run.streams().deadLetters()).hasSize(2).allMatch(it -> it.contains("PRIMARY KEY"));
  }

  @Test
  void theScriptsOfTheReferenceCompile() throws IOException {
    assertThat(
            Pattern.compile("(?s)```sql(.*?)```")
                .matcher(Files.readString(Path.of("../../docs/reference/sql-reference.md")))
                .results())
        .isNotEmpty()
        .allSatisfy(
            it -> assertThat(Sql.compile("job", it.group(1), List.of()).warnings()).isEmpty());
  }

  @Test
  void combinesViewsUnionAndUnnest() {
    ScriptRun run =
        ScriptRun.of(
            """
            CREATE TABLE t (id INT, twice AS id * 2, items ARRAY<ROW<sku STRING, price DECIMAL(5,2)>>, m MAP<STRING, INT>, a ARRAY<INT>);
            CREATE VIEW lines (name, price) AS SELECT sku, price FROM t CROSS JOIN UNNEST(items) AS i (sku, price);
            INSERT INTO o WITH w AS (SELECT k, v * twice AS v FROM t, UNNEST(t.m) AS e (k, v)) SELECT * FROM lines UNION ALL SELECT w.k, v FROM w;
            INSERT INTO p SELECT id, e, n FROM t LEFT JOIN UNNEST(a) WITH ORDINALITY AS x (e, n) ON TRUE\
            """);
    run.send("t", "{'id':1,'items':[{'sku':'a','price':1.5},null],'m':{'k':2},'a':[8,9]}")
        .send("t", "{'id':2}");
    assertThat(run.read("o"))
        .containsExactly(
            "{'name':'a','price':1.50}", "{'name':null,'price':null}", "{'name':'k','price':4.00}");
    assertThat(run.read("p"))
        .containsExactly(
            "{'id':1,'e':8,'n':1}", "{'id':1,'e':9,'n':2}", "{'id':2,'e':null,'n':null}");
  }

  @Test
  void callsAJavaFunctionAndChecksItsResult() {
    SqlFunction half =
        SqlFunction.of(
            "half",
            List.of("DECIMAL(22,2)"),
            "DECIMAL(22,2)",
            it -> ((BigDecimal) it.get(0)).divide(BigDecimal.valueOf(2)));
    ScriptRun run =
        ScriptRun.of(COLUMNS + "INSERT INTO o SELECT HALF(amount) + half(id) AS h FROM t", half);
    assertThat(run.send("t", "{'id':1,'amount':3}").read("o")).containsExactly("{'h':2.00}");
    assertThatThrownBy(() -> run.send("t", "{'id':1,'amount':0.01}"))
        .hasMessageContainingAll("function half failed", "decimal places");
  }

  @Test
  void storedRowsKeepTheirBytes() {
    Row row =
        Row.of(
            null,
            true,
            -2L,
            new BigDecimal("1.50"),
            new BigDecimal("10000000000000000000"),
            1.5,
            "é",
            new ByteString(new byte[] {7}),
            Row.of(1L),
            List.of("a"),
            Map.of("k", 1L));
    String bytes =
        "0216"
            + "00"
            + "0101"
            + "0203"
            + "03ac0204"
            + "0412008ac7230489e8000000"
            + "053ff8000000000000"
            + "0604c3a9"
            + "070207"
            + "08020202"
            + "0902060261"
            + "0a0206026b020202";
    assertThat(HexFormat.of().formatHex(RowFormat.INSTANCE.encode(row))).isEqualTo(bytes);
    assertThat(RowFormat.INSTANCE.decode(HexFormat.of().parseHex(bytes))).isEqualTo(row);
  }
}
