package io.escrowmq.benchmarks.transfer;

import com.sun.management.ThreadMXBean;
import io.escrowmq.benchmarks.harness.BenchmarkDatabase;
import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.transfer.TransferSides.RunningSide;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Reads the running totals of the resources that a side uses. Not thread-safe. */
final class TransferCostMeter implements AutoCloseable {

  /** A resource, with the heading and the number format of its column. */
  enum Cost {
    STATEMENTS("statements", "%.2f"),
    ROUND_TRIPS("round trips", "%.2f"),
    COMMITS("commits", "%.2f"),
    WAL_BYTES("WAL bytes", "%,.0f"),
    BROKER_REQUESTS("requests", "%.2f"),
    CONTEXT_SWITCHES("switches", "%.1f"),
    ALLOCATED_BYTES("allocated", "%,.0f"),
    APPLICATION_MICROS("app us", "%,.0f"),
    APPLICATION_JIT_MICROS("its JIT", "%,.0f"),
    DATABASE_MICROS("database us", "%,.0f"),
    BROKER_MICROS("broker us", "%,.0f"),
    BROKER_JIT_MICROS("its JIT", "%,.0f");

    final String heading;
    final String format;

    Cost(String heading, String format) {
      this.heading = heading;
      this.format = format;
    }
  }

  /** Only a transaction that writes gets an id. */
  private static final String POSTGRES_COMMITS =
      "select pg_snapshot_xmax(pg_current_snapshot())::text::bigint";

  private static final String POSTGRES_WAL = "select pg_current_wal_insert_lsn() - '0/0'";
  private static final String MYSQL_METRIC =
      "select count from information_schema.innodb_metrics where name = ?";
  private static final long IDLE_CHECK_MICROS = 100_000;
  private static final int MAX_IDLE_CHECKS = 50;
  private static final Path KERNEL_STATISTICS = Path.of("/proc/stat");

  private final boolean postgres;
  private final ProcessHandle database;
  private final SingleConnectionDataSource connection;
  private final JdbcTemplate sql;

  TransferCostMeter(BenchmarkDatabase server) throws SQLException, IOException {
    this.postgres = server.isPostgres();
    this.database = server.process();
    this.connection = new SingleConnectionDataSource(server.url("public"), true);
    this.sql = new JdbcTemplate(connection);
    if (!postgres) {
      sql.execute("set global innodb_monitor_enable = 'trx_rw_commits'");
      sql.execute("set global innodb_monitor_enable = 'log_lsn_current'");
    }
  }

  Map<Cost, Long> read(RunningSide side) throws IOException {
    Map<Cost, Long> totals = new EnumMap<>(Cost.class);
    for (Cost cost : Cost.values()) {
      totals.put(cost, read(side, cost));
    }
    return totals;
  }

  long read(RunningSide side, Cost cost) throws IOException {
    ProcessHandle broker = side.broker();
    return switch (cost) {
      case STATEMENTS -> side.traffic().statements();
      case ROUND_TRIPS -> side.traffic().roundTrips();
      case COMMITS -> postgres ? number(POSTGRES_COMMITS) : number(MYSQL_METRIC, "trx_rw_commits");
      case WAL_BYTES -> postgres ? number(POSTGRES_WAL) : number(MYSQL_METRIC, "log_lsn_current");
      case BROKER_REQUESTS -> side.brokerRequests().getAsLong();
      case CONTEXT_SWITCHES -> contextSwitches();
      case ALLOCATED_BYTES ->
          ManagementFactory.getPlatformMXBean(ThreadMXBean.class).getTotalThreadAllocatedBytes();
      case APPLICATION_MICROS -> BenchmarkProcesses.ownCpuTime().toNanos() / 1_000;
      case APPLICATION_JIT_MICROS ->
          BenchmarkProcesses.compilerNanos(ProcessHandle.current()) / 1_000;
      case DATABASE_MICROS ->
          BenchmarkProcesses.cpuNanosWithChildren(database, it -> !isAutovacuumWorker(it)) / 1_000;
      case BROKER_MICROS -> broker == null ? 0 : BenchmarkProcesses.cpuNanos(broker) / 1_000;
      case BROKER_JIT_MICROS ->
          broker == null ? 0 : BenchmarkProcesses.compilerNanos(broker) / 1_000;
    };
  }

  /** Lets the JIT compilers finish, which get little processor time beside the load. */
  void awaitIdle(RunningSide side) throws IOException {
    for (int check = 0; check < MAX_IDLE_CHECKS; check++) {
      long before = jvmMicros(side);
      ClientLoad.awaitDue(System.nanoTime() + IDLE_CHECK_MICROS * 1_000);
      if (jvmMicros(side) - before < IDLE_CHECK_MICROS * 0.8) {
        return;
      }
    }
  }

  private long jvmMicros(RunningSide side) throws IOException {
    return read(side, Cost.APPLICATION_MICROS) + read(side, Cost.BROKER_MICROS);
  }

  /** Runs a query on a connection whose traffic is not counted. */
  long number(String query, Object... values) {
    return Objects.requireNonNull(sql.queryForObject(query, Long.class, values));
  }

  /**
   * A worker serves the tables of all sides at any time, and its time leaves the sum when the
   * worker exits.
   */
  private static boolean isAutovacuumWorker(ProcessHandle process) {
    try {
      byte[] title = Files.readAllBytes(Path.of("/proc/" + process.pid(), "cmdline"));
      return new String(title, StandardCharsets.ISO_8859_1).contains("autovacuum worker");
    } catch (IOException e) {
      // The process has exited, or the system is not Linux.
      return false;
    }
  }

  /** Returns the context switches of the whole machine, or 0 except on Linux. */
  private static long contextSwitches() throws IOException {
    if (!Files.exists(KERNEL_STATISTICS)) {
      return 0;
    }
    return Files.readAllLines(KERNEL_STATISTICS).stream()
        .filter(line -> line.startsWith("ctxt "))
        .mapToLong(line -> Long.parseLong(line.substring("ctxt ".length())))
        .sum();
  }

  @Override
  public void close() {
    connection.destroy();
  }
}
