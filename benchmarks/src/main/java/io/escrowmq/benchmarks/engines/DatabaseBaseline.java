package io.escrowmq.benchmarks.engines;

import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.StorageLoad;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The database baseline: a minimal program on one connection. It inserts batches of rows like the
 * engine's into a table with the same columns and indexes, commits after each batch, and selects
 * the rows in order.
 */
final class DatabaseBaseline implements AutoCloseable {

  private static final String PROPERTIES = "{\"UNIQ_KEY\":\"0123456789ABCDEF0123456789\"}";

  private static final long PACE_NANOS = 20_000;

  /**
   * A column of the table.
   *
   * @param type a generic type name that {@link RawSqlDialect} maps to an SQL type
   * @param value returns the value for the row at the given index in its batch; null for a column
   *     without values
   */
  private record Column(String name, String type, @Nullable IntFunction<Object> value) {

    private Object[] values(int batch) {
      Object[] values =
          switch (type) {
            case "int" -> new Integer[batch];
            case "long" -> new Long[batch];
            case "bytes" -> new byte[batch][];
            default -> new String[batch];
          };
      if (value != null) {
        Arrays.setAll(values, value);
      }
      return values;
    }
  }

  private final RawSqlDialect vendor;
  private final Connection connection;
  private final byte[] body = new byte[StorageLoad.BODY_BYTES];
  private final long[] nextOffsets = new long[StorageLoad.QUEUES];
  private long position;
  private int selectQueue;
  private long selectOffset;

  private final List<Column> columns =
      List.of(
          new Column("queue_id", "int", i -> i % StorageLoad.QUEUES),
          new Column("queue_offset", "long", i -> nextOffsets[i % StorageLoad.QUEUES]++),
          new Column("position", "long", _ -> ++position),
          new Column("store_ms", "long", _ -> 1_700_000_000_000L),
          new Column("size_bytes", "int", _ -> 1),
          new Column("born_ms", "long", _ -> 1_700_000_000_000L),
          new Column("born_host", "name", _ -> "127.0.0.1:40000"),
          new Column("store_host", "name", _ -> "127.0.0.1:40000"),
          new Column("flag", "int", _ -> 1),
          new Column("system_flag", "int", _ -> 1),
          new Column("reconsume_times", "int", _ -> 1),
          new Column("prepared_offset", "long", _ -> 0L),
          new Column("unique_key", "text", null),
          new Column("message_keys", "text", null),
          new Column("tags", "text", null),
          new Column("properties", "text", _ -> PROPERTIES),
          new Column("body_crc", "int", _ -> 1),
          new Column("body", "bytes", _ -> body),
          new Column("exact", "bytes", null));

  DatabaseBaseline(String url) throws SQLException {
    this.vendor = RawSqlDialect.of(url);
    this.connection = DriverManager.getConnection(vendor.url(url));
    create();
    connection.setAutoCommit(false);
  }

  private void create() throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("drop table if exists raw_message");
      String all =
          columns.stream()
              .map(column -> column.name() + " " + vendor.type(column.type()) + ", ")
              .collect(Collectors.joining());
      statement.execute(
          "create table raw_message (" + all + "primary key (queue_id, queue_offset))");
      vendor.addIndexes(statement);
    }
  }

  /**
   * Resets the schema to an empty baseline table. The engine's tables are dropped; the engine
   * recreates them.
   */
  void dropAll() throws SQLException {
    try (Statement statement = connection.createStatement()) {
      vendor.dropAll(statement);
      create();
      connection.commit();
    }
    Arrays.fill(nextOffsets, 0);
    position = 0;
  }

  /**
   * Brings all tables into the state that background maintenance would reach some time after the
   * writes.
   */
  void vacuum() throws SQLException {
    connection.setAutoCommit(true);
    try (Statement statement = connection.createStatement()) {
      vendor.vacuum(statement);
    } finally {
      connection.setAutoCommit(false);
    }
  }

  /** Returns the product name, the version and the settings that determine the cost of a commit. */
  String version() throws SQLException {
    String version = vendor.version(connection);
    connection.commit();
    return version;
  }

  /**
   * Repeatedly inserts a batch and commits.
   *
   * @param rate the maximum number of rows per second, or 0 for unlimited
   */
  LoadResult insert(int batch, double rate, Duration length) throws SQLException {
    return insert(batch, rate, length, new Histogram(3));
  }

  /**
   * Repeatedly inserts a batch and commits, and also records the latency seen by a caller whose
   * rows arrive at the given rate regardless of the database's speed.
   *
   * @param fromDue receives the nanoseconds from the time each commit was due until its completion
   */
  LoadResult insert(int batch, double rate, Duration length, Histogram fromDue)
      throws SQLException {
    Histogram latency = new Histogram(3);
    long start = System.nanoTime();
    long rows = 0;
    while (System.nanoTime() - start < length.toNanos()) {
      long due = rate > 0 ? start + (long) (rows * 1e9 / rate) : System.nanoTime();
      while (System.nanoTime() < due) {
        LockSupport.parkNanos(PACE_NANOS);
      }
      long begin = System.nanoTime();
      insert(batch);
      connection.commit();
      long end = System.nanoTime();
      latency.recordValue(end - begin);
      fromDue.recordValue(end - due);
      rows += batch;
    }
    return new LoadResult(rows, rows * body.length, System.nanoTime() - start, latency);
  }

  private void insert(int batch) throws SQLException {
    vendor.insert(
        connection,
        columns.stream().map(Column::type).toArray(String[]::new),
        columns.stream().map(column -> column.values(batch)).toArray(Object[][]::new));
  }

  /** Repeatedly reads the queues one after another, each in offset order and page by page. */
  LoadResult select(int page, Duration length) throws SQLException {
    connection.setAutoCommit(true);
    Histogram latency = new Histogram(3);
    long start = System.nanoTime();
    long rows = 0;
    long bytes = 0;
    try (PreparedStatement select =
        connection.prepareStatement(
            "select * from raw_message where queue_id = ? and queue_offset >= ?"
                + " order by queue_offset limit ?")) {
      while (System.nanoTime() - start < length.toNanos()) {
        long begin = System.nanoTime();
        select.setInt(1, selectQueue);
        select.setLong(2, selectOffset);
        select.setInt(3, page);
        int found = 0;
        try (ResultSet row = select.executeQuery()) {
          while (row.next()) {
            found++;
            bytes += row.getBytes("body").length;
          }
        }
        rows += found;
        selectOffset += found;
        if (found == 0) {
          selectQueue = (selectQueue + 1) % StorageLoad.QUEUES;
          selectOffset = 0;
        }
        latency.recordValue(System.nanoTime() - begin);
      }
    } finally {
      connection.setAutoCommit(false);
    }
    return new LoadResult(rows, bytes, System.nanoTime() - start, latency);
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
