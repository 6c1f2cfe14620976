package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonValueTest {
  private static final ExpressionEvaluator EVALUATOR =
      new ExpressionEvaluator("CREATE TABLE t (j STRING) WITH ('format' = 'raw')");
  private static final String DOCUMENT =
      """
      {"big":12345678901234567890.10,"d":10.555,"s":"1,50","n":null,"b":true,"a b":{"c":"7"},
       "items":[{"p":1,"q":5},{"p":2}],"ts":"2026-01-31T12:00:00.123456Z"}
      """;

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          j, '$.big' => 12345678901234567890.10
          j, '$.big' RETURNING DECIMAL(22,2) => 12345678901234567890.10
          j, '$.d' RETURNING DECIMAL(12,2) => 10.56
          j, '$.d' RETURNING DOUBLE => 10.555
          j, '$.b' RETURNING BOOLEAN => true
          j, '$.ts' RETURNING TIMESTAMP(6) => 2026-01-31T12:00:00.123456Z
          j, '$."a b".c' RETURNING INT => 7
          j, '$.[''a b''].c' RETURNING STRING => 7
          j, 'strict $.items[1].p' => 2
          j, 'lax $.items.q' => 5
          j, '$.d[0]' => 10.555
          j, 'strict $.items.q' => NULL
          j, '$.items[2].p' => NULL
          j, '$.items' => NULL
          j, '$.n' DEFAULT 'x' ON EMPTY => NULL
          j, '$.x' RETURNING DECIMAL(5,2) DEFAULT 0 ON EMPTY DEFAULT 1 ON ERROR => 0.00
          j, 'strict $.x' RETURNING INT DEFAULT 0 ON EMPTY DEFAULT 1 ON ERROR => 1
          j, '$.x' ERROR ON ERROR => NULL
          j, '$.x' ERROR ON EMPTY NULL ON ERROR => error: finds no value
          j, '$.items' ERROR ON ERROR => error: an object or array
          j, '$.s' RETURNING INT NULL ON ERROR => NULL
          j, '$.s' RETURNING INT => error: add NULL ON ERROR
          j, '$.s' RETURNING VARCHAR(3) ERROR ON ERROR => error: longer than 3
          j, '$.items.p' => error: finds 2 values
          '{"a":1', '$.a' => NULL
          '{"a":1} 2', '$.a' ERROR ON ERROR => error: not valid JSON
          'true', '$' => true
          NULL, '$' ERROR ON EMPTY => NULL
          j, '$.items[*].p' => refused: without wildcards
          j, j => refused: must be a constant
          1, '$' => refused: reads a STRING
          j, '$' RETURNING INT ARRAY => refused: cannot return ARRAY
          j, '$' NULL ON ERROR ERROR ON ERROR => refused: occurs twice
          """)
  void extracts(String arguments, String expected) {
    EVALUATOR.assertResult("JSON_VALUE(" + arguments + ")", DOCUMENT, expected);
  }

  @Test
  void worksInComputedColumnsFiltersAndKeys() {
    ScriptRun run =
        ScriptRun.of(
            """
            CREATE TABLE t (j STRING, v AS JSON_VALUE(j, '$.v' RETURNING DECIMAL(9,2) DEFAULT 1 ON EMPTY));
            INSERT INTO o SELECT JSON_VALUE(j, '$.k') AS k, SUM(v) AS total FROM t
            WHERE JSON_VALUE(j, '$.k') BETWEEN 'a' AND 'b' GROUP BY JSON_VALUE(j, '$.k');
            """);
    run.send("t", "{'j':{'k':'a','v':0.1}}").send("t", "{'j':{}}").send("t", "{'j':{'k':'a'}}");
    assertThat(run.read("o")).containsExactly("{'k':'a','total':0.10}", "{'k':'a','total':1.10}");
  }
}
