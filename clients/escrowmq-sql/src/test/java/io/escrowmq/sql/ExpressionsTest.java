package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.sql.expression.FunctionRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExpressionsTest {
  private static final ExpressionEvaluator EVALUATOR =
      new ExpressionEvaluator(
          """
          SET 'table.local-time-zone' = 'Europe/Berlin';
          CREATE TABLE t (i INT, z INT, n INT, d DECIMAL(12,3), f DOUBLE, s STRING, ts TIMESTAMP(3),
            a ARRAY<INT>, m MAP<STRING, INT>, r ROW<x INT, q ROW<y STRING>>, items ARRAY<ROW<sku STRING>>)\
          """);
  private static final String ROW =
      """
      {"i":7,"z":0,"d":10.909,"f":1.5,"s":"a/b😀/c","ts":"2026-03-28T23:30:15.250Z",
       "a":[1,2],"m":{"k":3},"r":{"x":4,"q":{"y":"deep"}},"items":[{"sku":"A"}]}\
      """;

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '"',
      textBlock =
          """
          CAST(d AS DECIMAL(12,2)) => 10.91
          CAST(10.905 AS DECIMAL(12,2)) => 10.91
          CAST(-2.5 AS INT) => -3
          CAST('1.005' AS DECIMAL(5,2)) => 1.01
          TRY_CAST(s AS INT) => NULL
          CAST(NULL AS string) => NULL
          CAST(s AS VARCHAR(4)) => a/b😀
          CAST(ts AS STRING) => 2026-03-29 00:30:15.250
          CAST(ts AS DATE) => 2026-03-29
          CAST('2026-07-01 12:00:00' AS TIMESTAMP_LTZ(3)) => 2026-07-01T10:00:00Z
          d * 0.00000001 => 0.00000010909
          d / 3 => 3.63633333333333
          i / 2 + i % 4 - MOD(i, 2) => 5
          i + 3000000000 + 12345678901234567890 => 12345678904234567897
          f * i + 1e0 => 11.5
          ROUND(d, 1) + TRUNCATE(d) + ROUND(155, -1) => 180.9
          FLOOR(-d) + CEILING(d) + ABS(-i) + SIGN(d) => 8
          POWER(2, 3) + SQRT(4) => 10.0
          SUBSTRING(s, -3) || SUBSTRING(s, 0, 2) || SUBSTRING(s, -7) => 😀/ca/
          TRY_CAST(d AS VARCHAR(4)) => NULL
          TIMESTAMPDIFF(MILLISECOND, ts, ts + INTERVAL '30' DAY) => 2592000000
          TO_TIMESTAMP('2026-10-25 02:30 +01:00 Europe/Berlin', 'yyyy-MM-dd HH:mm XXX VV') => 2026-10-25T01:30:00Z
          TO_TIMESTAMP('20260131120000123', 'yyyyMMddHHmmssSSS') => 2026-01-31T11:00:00.123Z
          z <> 0 AND i / z > 1 => false
          n > 1 OR i != 7 => NULL
          i IN (6.5, 7.4) => false
          i NOT IN (1, NULL) => NULL
          i NOT BETWEEN 7.1 AND 8 => true
          n IS NOT DISTINCT FROM NULL => true
          (CASE i WHEN 7 THEN 'on' ELSE 'off' END) || '!' => on!
          CASE WHEN z = 0 THEN d ELSE CAST(1 AS DECIMAL(38,0)) END => 10.909
          COALESCE(n, NULL, NULLIF(i, 7), 1.50) => 1.50
          IF(i > 1, '中文', NULL) => 中文
          GREATEST(i, d) - LEAST(i, d) => 3.909
          SUBSTRING(s FROM 3 FOR 2) || SUBSTR(s, 6) || SUBSTRING(s, 1, 1) => b😀ca
          CHAR_LENGTH(s) + POSITION('/c' IN s) => 11
          upper(TRIM('  a ')) || TRIM(LEADING 'x' FROM 'xxbx') => Abx
          CONCAT_WS('-', LEFT(s, 1), NULL, RIGHT(s, 1), LPAD('7', 4, 'ab')) => a-c-aba7
          SPLIT_INDEX(s, '/', 2) || SPLIT(s, '/')[1] => ca
          s LIKE 'a/b_/%' AND s NOT LIKE 'a.%' AND s ILIKE 'A%' AND '5%' LIKE '5!%' ESCAPE '!' => true
          REPEAT('a', 1000) LIKE '%a%a%a%a%a%a%b' => false
          REGEXP_EXTRACT(s, '(.)/(.)', 2) || REGEXP_REPLACE('a1b22', '[0-9]+', '$') => ba$b$
          REGEXP(s, '^a/') => true
          MD5('a') => 0cc175b9c0f1b6a831c399e269772661
          EXTRACT(HOUR FROM ts) + DAYOFMONTH(ts) + YEAR(ts) + EXTRACT(DOW FROM ts) => 2056
          FLOOR(ts TO DAY) => 2026-03-28T23:00:00Z
          CEIL(ts TO DAY) => 2026-03-29T22:00:00Z
          ts + INTERVAL '1' DAY - i * INTERVAL '100' SECOND => 2026-03-29T23:18:35.250Z
          ts + INTERVAL '1' MONTH => 2026-04-28T22:30:15.250Z
          TIMESTAMPADD(DAY, 1, ts) => 2026-03-29T22:30:15.250Z
          TIMESTAMPDIFF(MINUTE, TIMESTAMP '2026-03-29 00:00:00', ts) => 30
          ts > '2026-03-28T23:00:00Z' => true
          DATE '2026-02-28' + INTERVAL '1' DAY => 2026-03-01
          DATE_FORMAT(ts, 'yyyy-MM-dd HH:mm') => 2026-03-29 00:30
          TO_TIMESTAMP('31.01.2026', 'dd.MM.yyyy') => 2026-01-30T23:00:00Z
          TO_TIMESTAMP_LTZ(1.5, 0) => 1970-01-01T00:00:01.500Z
          a[2] + m['k'] + r.x + CARDINALITY(a) => 11
          t.r.q.y || items[1].sku => deepA
          a[3] => NULL
          ARRAY_CONTAINS(ARRAY[1.5, 7], i) => true
          """)
  void evaluates(String sql, String expected) {
    assertThat(EVALUATOR.compile(sql).apply(ROW)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '"',
      textBlock =
          """
          2147483647 + 1 => out of range for INT
          9223372036854775807 + i => overflow
          d / z => division by zero
          CAST(d AS DECIMAL(3,2)) => out of range for DECIMAL(3,2)
          CAST('1e999999999' AS DECIMAL(3,2)) => out of range
          CAST(s AS INT) => is not a number
          SQRT(-1) => undefined
          REPEAT(s, 2000000000) => more than 1048576 characters
          TO_TIMESTAMP('31.02.2026', 'dd.MM.yyyy') => could not be parsed
          """)
  void failsWithItsPlace(String sql, String cause) {
    assertThat(EVALUATOR.compile(sql).apply(ROW))
        .startsWith("error: line 1, column 8: ")
        .contains(cause);
  }

  @Test
  void nestedNullIfIsNotExpanded() {
    assertThat(EVALUATOR.compile("NULLIF(".repeat(30) + "i" + ", 1)".repeat(30)).apply(ROW))
        .isEqualTo("7");
  }

  @Test
  void theReferenceNamesEveryFunction() throws IOException {
    assertThat(Files.readString(Path.of("../../docs/reference/sql-reference.md")))
        .contains(
            new FunctionRegistry(3)
                .scalarNames().stream()
                    .filter(it -> it.matches("\\w+") && !it.equals("ITEM"))
                    .toList());
  }
}
