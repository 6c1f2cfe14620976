package io.escrowmq.benchmarks.engines;

import io.escrowmq.benchmarks.harness.Measurement;
import io.escrowmq.benchmarks.harness.Stores;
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
 * What a database gives to the simplest program on one connection: inserts of many rows like the
 * engine's into a table with the same columns and indexes, a commit after each, and ordered selects
 * of them.
 */
final class RawDatabase implements AutoCloseable {

  private static final String PROPERTIES = "{\"UNIQ_KEY\":\"0123456789ABCDEF0123456789\"}";

  private static final long PACE_NANOS = 20_000;

  /**
   * A column.
   *
   * @param type for which {@link RawVendor} has a name
   * @param value in the row with this place in its batch; null for a column without values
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

  private final RawVendor vendor;
  private final Connection connection;
  private final byte[] body = new byte[Stores.BODY_BYTES];
  private final long[] nextOffsets = new long[Stores.QUEUES];
  private long position;
  private int selectQueue;
  private long selectOffset;

  private final List<Column> columns =
      List.of(
          new Column("queue_id", "int", i -> i % Stores.QUEUES),
          new Column("queue_offset", "long", i -> nextOffsets[i % Stores.QUEUES]++),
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

  RawDatabase(String url) throws SQLException {
    this.vendor = RawVendor.of(url);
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

  /** Begins again, with an empty table and no tables of the engine, which makes its own. */
  void dropAll() throws SQLException {
    try (Statement statement = connection.createStatement()) {
      vendor.dropAll(statement);
      create();
      connection.commit();
    }
    Arrays.fill(nextOffsets, 0);
    position = 0;
  }

  /** Leaves all tables as they are some time after they were written. */
  void vacuum() throws SQLException {
    connection.setAutoCommit(true);
    try (Statement statement = connection.createStatement()) {
      vendor.vacuum(statement);
    } finally {
      connection.setAutoCommit(false);
    }
  }

  /** Name, version and the settings that decide what a commit costs. */
  String version() throws SQLException {
    String version = vendor.version(connection);
    connection.commit();
    return version;
  }

  /**
   * A commit after each batch, over and over.
   *
   * @param rate most rows a second; 0 for as fast as it goes
   */
  Measurement insert(int batch, double rate, Duration length) throws SQLException {
    return insert(batch, rate, length, new Histogram(3));
  }

  /**
   * The same, and what one waits whose rows come at that rate whatever the database does.
   *
   * @param fromDue where the nanoseconds from the time a commit was due to its end are added
   */
  Measurement insert(int batch, double rate, Duration length, Histogram fromDue)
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
    return new Measurement(rows, rows * body.length, System.nanoTime() - start, latency);
  }

  private void insert(int batch) throws SQLException {
    vendor.insert(
        connection,
        columns.stream().map(Column::type).toArray(String[]::new),
        columns.stream().map(column -> column.values(batch)).toArray(Object[][]::new));
  }

  /** Reads the rows of a queue in order, page by page, then those of the next; over and over. */
  Measurement select(int page, Duration length) throws SQLException {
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
          selectQueue = (selectQueue + 1) % Stores.QUEUES;
          selectOffset = 0;
        }
        latency.recordValue(System.nanoTime() - begin);
      }
    } finally {
      connection.setAutoCommit(false);
    }
    return new Measurement(rows, bytes, System.nanoTime() - start, latency);
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
