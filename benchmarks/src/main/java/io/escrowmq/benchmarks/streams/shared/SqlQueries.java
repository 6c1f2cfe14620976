package io.escrowmq.benchmarks.streams.shared;

import java.util.List;

/** The queries of {@code ./mq bench sql}, which have the same text for EscrowMQ and Flink. */
public final class SqlQueries {
  /**
   * The name of the SQL function that notifies the benchmark of each event, so that a measurement
   * can start at the first event. The function always returns true.
   */
  public static final String OBSERVER = "observed";

  private SqlQueries() {}

  /** Returns the statements of a job, given the options of its input and output tables. */
  public static List<String> statements(
      Job.Shape shape, String inputOptions, String outputOptions) {
    return List.of(
        "CREATE TABLE events (id BIGINT, card STRING, shop STRING, cents BIGINT, atMs BIGINT,"
            + " ts AS TO_TIMESTAMP_LTZ(atMs, 3), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND) WITH ("
            + inputOptions
            + ")",
        "CREATE TABLE results (id BIGINT, card STRING, cents BIGINT) WITH (" + outputOptions + ")",
        "CREATE TEMPORARY VIEW payments AS SELECT * FROM events WHERE " + OBSERVER + "(id)",
        "INSERT INTO results " + query(shape));
  }

  private static String query(Job.Shape shape) {
    return switch (shape) {
      case FILTER -> "SELECT id, card, cents / 50 FROM payments WHERE cents >= 1000";
      case WINDOW ->
          """
          SELECT MAX(id), card, SUM(cents)
          FROM TABLE(TUMBLE(TABLE payments, DESCRIPTOR(ts), INTERVAL '10' SECOND))
          GROUP BY card, window_start, window_end\
          """;
      case JOIN ->
          """
          SELECT b.id, a.card, a.cents + b.cents
          FROM (SELECT * FROM payments WHERE MOD(id, 2) = 0) a
          JOIN (SELECT * FROM payments WHERE MOD(id, 2) = 1) b
          ON b.id = a.id + 1 AND b.ts BETWEEN a.ts AND a.ts + INTERVAL '1' SECOND\
          """;
      case PATTERN ->
          """
          SELECT last_id, card, total FROM payments MATCH_RECOGNIZE (
            PARTITION BY card ORDER BY ts, id MEASURES B.id AS last_id, A.cents + B.cents AS total
            AFTER MATCH SKIP PAST LAST ROW PATTERN (A B) WITHIN INTERVAL '10' SECOND
            DEFINE A AS A.cents < 2000, B AS B.cents >= 8000)\
          """;
      case STATELESS, COUNT, WINDOWED ->
          throw new IllegalArgumentException(shape + " is not an SQL query");
    };
  }
}
