package io.escrowmq.sql;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.DevPostgres;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares random expressions with PostgreSQL, including which of them fail. */
@Tag("campaign")
class PostgresOracleIT {
  private static final String COLUMNS =
      "(i1 INT, i2 INT, i3 BIGINT, d1 DECIMAL(12,2), d2 DECIMAL(9,4), d3 DECIMAL(5,0), s1 VARCHAR, s2 VARCHAR, s3 VARCHAR, b1 BOOLEAN, b2 BOOLEAN, b3 BOOLEAN, t1 TIMESTAMP(3), t2 TIMESTAMP(3), t3 TIMESTAMP(3))";

  /**
   * The forms of each type. $x is an expression of the type x, and {a~b} is a here and b in
   * PostgreSQL. All leaves are columns, because PostgreSQL evaluates constants even in a branch
   * that is not taken.
   */
  private static final Map<String, String> FORMS =
      Map.of(
          "i",
              "$i + $i;$i - $i;$i * $i;$i / $i;CAST($i % $i AS BIGINT);- $i;ABS($i);CAST($d AS INT);CAST($i AS SMALLINT);CHAR_LENGTH($s);POSITION(s1 IN $s);CAST(EXTRACT(HOUR FROM $t) AS INT);CAST(EXTRACT(WEEK FROM $t) AS INT);CAST(EXTRACT(DOY FROM $t) AS INT)",
          "d",
              "$d + $d;$d - $i;CAST($d * d2 AS DECIMAL(18,4));d1 * d2;$d % $d;- $d;ABS($d);ROUND($d, 1);ROUND($d, -1);{TRUNCATE~TRUNC}($d, 1);FLOOR($d);CEIL($d);CAST($d AS DECIMAL(6,1));CAST($i AS DECIMAL(12,2));{~ROUND}(CAST($d AS DECIMAL(12,2)){~::numeric(80,40)} / CAST($d AS DECIMAL(9,4)){~, 12})",
          "s",
              "$s || $s;TRIM($s);TRIM(LEADING 'a' FROM $s);REPLACE($s, $s, $s);REVERSE($s);SUBSTRING($s FROM CAST(ABS($i % 5) + 1 AS INT) FOR CAST($i % 7 AS INT));LEFT($s, 2);RIGHT($s, 2);LPAD($s, 5, $s);RPAD($s, 3, $s);CAST($i AS VARCHAR);CAST(CAST($d AS DECIMAL(14,3)) AS VARCHAR);CAST($s AS VARCHAR(2));CONCAT_WS('-', $s, $s);MD5($s)",
          "b",
              "$b AND $b;$b OR $b;NOT $b;$i < $d;$d >= $d;$i = $i;$s < $s;$s <> $s;$t <= $t;$d IS NULL;$b IS NOT TRUE;$i IS DISTINCT FROM $d;$i BETWEEN i1 AND d1;$i IN (i1, i2, d3);$s NOT IN (s1, s2);$s LIKE $s",
          "t",
              "$t + INTERVAL '90' MINUTE;$t - INTERVAL '36' HOUR;{FLOOR(~date_trunc('day', }$t{ TO DAY~});{FLOOR(~date_trunc('week', }$t{ TO WEEK~});{FLOOR(~date_trunc('quarter', }$t{ TO QUARTER~});CAST(CAST($t AS DATE) AS {TIMESTAMP~timestamptz}) + INTERVAL '1' MONTH");

  private static final String GENERIC_FORMS =
      ";COALESCE($x, $x);NULLIF($x, $x);CASE WHEN $b THEN $x ELSE $x END;CASE WHEN $b THEN $x END";
  private static final List<String> VALUES =
      List.of(
          "0;1;-1;2;7;-13;100;46341;2147483647;-2147483648",
          "0;1;-1;0.5;-2.5;10.95;0.05;99999;-123.4567;3.1415",
          "'';'a';'ab';' a ';'%a_';'%';'aéb😀';'B'",
          "true;false",
          "'2026-03-29T00:30Z';'2026-10-24T23:59:59.999Z';'2024-01-31T12:00Z';'2026-12-31T23:00Z'");
  private static final String TYPES = "idsbt";
  private static final int ROWS = 200;

  private final Random random = TestSeeds.random();

  @Test
  void randomExpressionsHaveTheSameResultsAndErrors() throws SQLException {
    ExpressionEvaluator evaluator =
        new ExpressionEvaluator(
            "SET 'table.local-time-zone' = 'Europe/Berlin'; CREATE TABLE t " + COLUMNS);
    List<String> differences = new ArrayList<>();
    int errors = 0;
    int rounds = Integer.getInteger("escrowmq.rounds", 10_000);
    try (DevPostgres postgres = DevPostgres.start();
        Connection connection = DriverManager.getConnection(postgres.url("expressions"));
        Statement sql = connection.createStatement()) {
      sql.execute(
          "SET TIME ZONE 'Europe/Berlin'; CREATE TABLE t "
              + COLUMNS
                  .replace("TIMESTAMP(3)", "timestamptz")
                  .replace("VARCHAR", "VARCHAR COLLATE \"C\"")
                  .replace("(i1", "(id INT, i1"));
      List<String> rows = insertRows(sql);
      for (int round = 0; round < rounds; round++) {
        String type = pick("i;d;s;b;t");
        String expression = expression(type, 3);
        int id = random.nextInt(ROWS);
        String actual = evaluator.compile(dialect(expression, "$1")).apply(rows.get(id));
        String expected = query(sql, dialect(expression, "$2"), id);
        errors += expected.startsWith("error") ? 1 : 0;
        if (!normalized(actual, type).equals(normalized(expected, type))) {
          differences.add(
              expression + " on " + rows.get(id) + ": " + actual + " instead of " + expected);
        }
      }
    }
    System.out.println(
        rounds
            + " expressions, "
            + errors
            + " errors in PostgreSQL, "
            + differences.size()
            + " differences");
    assertThat(differences.stream().sorted(Comparator.comparingInt(String::length)).limit(5))
        .isEmpty();
    assertThat(errors).isBetween(1, rounds / 2);
  }

  private List<String> insertRows(Statement sql) throws SQLException {
    List<String> rows = new ArrayList<>();
    for (int id = 0; id < ROWS; id++) {
      sql.execute(
          "INSERT INTO t VALUES ("
              + id
              + ", "
              + IntStream.range(0, TYPES.length() * 3)
                  .mapToObj(i -> random.nextInt(12) == 0 ? "NULL" : pick(VALUES.get(i / 3)))
                  .collect(joining(", "))
              + ")");
      rows.add(query(sql, "row_to_json(t)::text", id));
    }
    return rows;
  }

  private String pick(String choices) {
    String[] all = choices.split(";", -1);
    return all[random.nextInt(all.length)];
  }

  private String expression(String type, int depth) {
    if (depth == 0) {
      return type + (1 + random.nextInt(3));
    }
    String form = pick(FORMS.get(type) + GENERIC_FORMS.replace("$x", "$" + type));
    return "("
        + Pattern.compile("\\$(\\w)")
            .matcher(form)
            .replaceAll(it -> expression(it.group(1), random.nextInt(depth)))
        + ")";
  }

  private static String dialect(String expression, String group) {
    return expression.replaceAll("\\{([^~]*)~([^}]*)}", group);
  }

  private static String query(Statement sql, String expression, int id) throws SQLException {
    try (ResultSet result = sql.executeQuery("SELECT " + expression + " FROM t WHERE id = " + id)) {
      assertThat(result.next()).isTrue();
      Object value = result.getObject(1);
      return value instanceof java.sql.Timestamp time
          ? time.toInstant().toString()
          : Objects.toString(value, "NULL");
    } catch (SQLException e) {
      // Class 22 has the data exceptions, such as overflow. Any other error is a fault of this
      // test.
      if (!e.getSQLState().startsWith("22")) {
        throw e;
      }
      return "error: " + e.getMessage();
    }
  }

  /** In PostgreSQL the scale belongs to a value, not to its type. */
  private static String normalized(String result, String type) {
    if (result.startsWith("error: ")) {
      return "error";
    }
    return type.equals("d") && !result.equals("NULL")
        ? new BigDecimal(result).stripTrailingZeros().toPlainString()
        : result;
  }
}
