package io.escrowmq.flink;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the edge cases of functions, and the differences that {@code
 * docs/reference/sql-reference.md} lists.
 */
@Tag("campaign")
final class DialectTest {
  private static final List<String> EXPRESSIONS =
      """
      SUBSTRING(s, -2)
      SUBSTRING(s, 0, 2)
      SUBSTRING(s, -20, 19)
      SUBSTR(s, -3, 2)
      SUBSTRING(s, 20)
      LEFT(s, n)
      RIGHT(s, n)
      LPAD(s, 9, 'xy')
      RPAD(s, 2, 'x')
      LPAD(s, n, 'x')
      LPAD(s, 9, '')
      REPLACE(s, '', 'x')
      REPEAT(s, n)
      TRIM(BOTH 'ac' FROM s)
      POSITION('' IN s)
      SPLIT_INDEX(s, '/', 1)
      SPLIT_INDEX(s, '/', n)
      SPLIT_INDEX(s, '', 0)
      CARDINALITY(SPLIT(s, ''))
      CONCAT_WS('-', s, NULLIF(s, s), '')
      CONCAT(s, NULLIF(s, s))
      REGEXP(s, 'b')
      REGEXP_EXTRACT(s, '(b)_(c)')
      REGEXP_REPLACE(s, '(b)', '$1$1')
      s LIKE '%b\\_c'
      s LIKE '%b!_c' ESCAPE '!'
      SHA256(s)
      n / 2
      MOD(n, 4)
      d / 7
      d * d
      ROUND(d, 1)
      CAST(TRUNCATE(d, 1) AS DOUBLE)
      CAST(FLOOR(d) AS DOUBLE)
      CAST(SIGN(d) AS DOUBLE)
      GREATEST(n, NULLIF(n, n))
      CAST(IF(n > 0, d, 0.001) AS DOUBLE)
      CAST(d AS INT)
      CAST(CAST(d AS DOUBLE) AS BIGINT)
      CAST(d AS DECIMAL(5,1))
      CAST(d AS STRING)
      CAST(n > 0 AS STRING)
      CAST(ts AS STRING)
      TRY_CAST(CAST(d AS STRING) AS INT)
      TRY_CAST(CAST(n + 8 AS STRING) AS BOOLEAN)
      WEEK(ts)
      DAYOFWEEK(ts)
      EXTRACT(DOW FROM ts)
      EXTRACT(ISODOW FROM ts)
      EXTRACT(EPOCH FROM ts)
      FLOOR(ts TO WEEK)
      CEIL(ts TO HOUR)
      CEIL(ts TO MONTH)
      TIMESTAMPADD(MONTH, -1, ts + INTERVAL '30' DAY)
      TIMESTAMPDIFF(MONTH, TIMESTAMP '2026-01-31 00:00:00', ts)
      TIMESTAMPDIFF(DAY, ts, TIMESTAMP '2026-01-31 12:00:00')
      DATE_FORMAT(ts, 'EEE dd MMM yy hh:mm a')
      ARRAY_CONTAINS(ARRAY[n], NULLIF(n, n))
      """
          .lines()
          .toList();

  @TempDir private Path directory;

  private static List<InputTable> table(String... rows) {
    return List.of(
        new InputTable(
            "t",
            "s STRING, n INT, d DECIMAL(12,2)",
            IntStream.range(0, rows.length)
                .mapToObj(i ->
                    new InputTable.InputRow(
                        "", InputTable.START_MS + i, InputTable.START_MS + i, rows[i]))
                .toList()));
  }

  private static List<String> here(List<InputTable> tables, String query) {
    return new EscrowEngine(tables, new Random(1)).run(List.of(), query);
  }

  private List<String> onFlink(List<InputTable> tables, String query) throws IOException {
    return new FlinkEngine(directory, tables).run(List.of(), query);
  }

  @Test
  void functionsDifferOnlyAsDocumented() throws IOException {
    List<InputTable> tables = table("'s':'a//b_c','n':-7,'d':-2.75");
    String query =
        IntStream.range(0, EXPRESSIONS.size())
            .mapToObj(i -> EXPRESSIONS.get(i) + " AS c" + i)
            .collect(joining(", ", "SELECT ", " FROM t"));
    String[] own = here(tables, query).get(0).split(" \\| ", -1);
    String[] flink = onFlink(tables, query).get(0).split(" \\| ", -1);
    assertThat(
            IntStream.range(0, own.length)
                .filter(i -> !own[i].equals(flink[i]))
                .mapToObj(i -> "%s is %s, not %s".formatted(EXPRESSIONS.get(i), own[i], flink[i])))
        .containsExactly(
            "LPAD(s, n, 'x') is , not null",
            "LPAD(s, 9, '') is a//b_c, not null",
            "REPLACE(s, '', 'x') is a//b_c, not xax/x/xbx_xcx",
            "CARDINALITY(SPLIT(s, '')) is 1, not 6",
            "CAST(d AS INT) is -3, not -2",
            "CAST(CAST(d AS DOUBLE) AS BIGINT) is -3, not -2",
            "TRY_CAST(CAST(d AS STRING) AS INT) is null, not -2",
            "TRY_CAST(CAST(n + 8 AS STRING) AS BOOLEAN) is null, not true",
            "FLOOR(ts TO WEEK) is 2026-02-23T00:00:00Z, not 2026-03-01T00:00:00Z",
            "CEIL(ts TO MONTH) is 2026-04-01T00:00:00Z, not 2026-03-01T00:00:00Z",
            "ARRAY_CONTAINS(ARRAY[n], NULLIF(n, n)) is null, not false");
  }

  /**
   * The default applies only if there is no earlier row. Flink returns -1, which is no multiple of
   * 10.
   */
  @Test
  void lagKeepsTheNullThatFlinkLoses() throws IOException {
    List<InputTable> tables = table("'s':'a'", "'s':'b','n':5", "'s':'c','n':6");
    String query = "SELECT s, LAG(n, 1, 7) OVER w * 10 AS x FROM t WINDOW w AS (ORDER BY ts)";
    assertThat(here(tables, query)).containsExactly("a | 70", "b | null", "c | 50");
    assertThat(onFlink(tables, query)).containsExactly("a | 70", "b | -1", "c | 50");
  }
}
