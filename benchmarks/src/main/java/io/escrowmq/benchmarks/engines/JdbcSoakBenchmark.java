package io.escrowmq.benchmarks.engines;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/**
 * Tests whether the JDBC engine keeps its performance for minutes or hours while another session
 * stays idle in a transaction, which prevents the database from vacuuming old row versions. Sends
 * and transactions run continuously at a fixed rate. Once per minute, a 2 s burst of appends at the
 * maximum rate is compared with a burst of plain SQL inserts.
 */
public record JdbcSoakBenchmark(BenchmarkSetup setup) {

  private static final double SENDS_PER_SECOND = 2_000;
  private static final double TRANSACTIONS_PER_SECOND = 200;
  private static final Duration PACED = Duration.ofSeconds(52);
  private static final Duration BURST = Duration.ofSeconds(2);
  private static final int WINDOW = 2048;
  private static final int RAW_BATCH = 500;
  private static final Message[] MESSAGES = StorageLoad.messages("soak", StorageLoad.UNIQUE_ID);

  /** The results of one minute. */
  private record Minute(
      LoadResult sends, Transactions transactions, long commits, LoadResult raw, LoadResult burst) {

    double ratio() {
      return burst.perSecond() / raw.perSecond();
    }
  }

  /**
   * The results of the transactions: the latency of storing a half message and releasing it, and
   * the longest duration of a query for half messages that are due for a check-back.
   */
  private record Transactions(Histogram latency, double worstDueMs) {

    double millis(double percentile) {
      return latency.getValueAtPercentile(percentile) / 1e6;
    }
  }

  public void run() throws Exception {
    StorageLoad.withDatabase(setup.options(), "soak", this::run);
  }

  private void run(String url) throws Exception {
    boolean idle = !setup.option("idle-transaction", "yes").equals("no");
    try (DatabaseBaseline raw = new DatabaseBaseline(url);
        Storage storage =
            // A very long write deadline, so that a machine stall shows in the results instead of
            // ending the run.
            StorageLoad.open(
                "jdbc",
                setup.directory().resolve("jdbc"),
                Durability.DURABLE,
                Map.of("url", url, "write-deadline-ms", "600000"));
        Connection other = DriverManager.getConnection(url)) {
      setup.print(
          "%njdbc soak on %s%n%.0f sends/s, %.0f transactions/s, %s idle transaction%n",
          raw.version(), SENDS_PER_SECOND, TRANSACTIONS_PER_SECOND, idle ? "with an" : "without");
      // Warm up, so that JIT compilation does not distort the first minute.
      minute(storage, raw, Duration.ofSeconds(20));
      if (idle) {
        other.setAutoCommit(false);
        other.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        RawSqlDialect.queryFirstValue(other, "select pg_current_xact_id()");
      }
      setup.print(
          "minute  commits  send p50   p99 ms  transaction p50   p99 ms  due ms   raw rows/s"
              + "  engine/s  ratio  dead rows%n");
      List<Minute> minutes = new ArrayList<>();
      for (int number = 1; number <= setup.number("minutes", 30); number++) {
        Minute last = minute(storage, raw, PACED);
        minutes.add(last);
        setup.print(
            "%6d %8d %9.2f %8.2f %16.2f %8.2f %7.2f %12.0f %9.0f %6.2f  %s%n",
            number,
            last.commits,
            last.sends.millis(50),
            last.sends.millis(99),
            last.transactions.millis(50),
            last.transactions.millis(99),
            last.transactions.worstDueMs,
            last.raw.perSecond(),
            last.burst.perSecond(),
            last.ratio(),
            deadRows(url));
      }
      if (!minutes.isEmpty()) {
        compare(minutes.getFirst(), minutes.getLast());
      }
    }
  }

  private void compare(Minute first, Minute last) {
    setup.print(
        "last minute against first: send p50 x %.2f, transaction p50 x %.2f, engine rate x %.2f,"
            + " raw rate x %.2f, ratio x %.2f%n",
        last.sends.millis(50) / first.sends.millis(50),
        last.transactions.millis(50) / first.transactions.millis(50),
        last.burst.perSecond() / first.burst.perSecond(),
        last.raw.perSecond() / first.raw.perSecond(),
        last.ratio() / first.ratio());
  }

  private Minute minute(Storage storage, DatabaseBaseline raw, Duration paced) throws Exception {
    long before = StorageLoad.commitCount(storage);
    CompletableFuture<Transactions> transactions =
        CompletableFuture.supplyAsync(
            () -> transactions(storage, paced), Thread.ofVirtual()::start);
    LoadResult sends = StorageLoad.append(storage, MESSAGES, 256, SENDS_PER_SECOND, paced);
    long commits = StorageLoad.commitCount(storage) - before;
    Transactions decided = transactions.get();
    LoadResult bare = raw.insert(RAW_BATCH, 0, BURST);
    LoadResult burst = StorageLoad.append(storage, MESSAGES, WINDOW, 0, BURST);
    return new Minute(sends, decided, commits, bare, burst);
  }

  /** Runs transactions sequentially at a fixed rate. Each holds a message and then releases it. */
  private Transactions transactions(Storage storage, Duration length) {
    Histogram latency = new Histogram(3);
    Message message = MESSAGES[0];
    long start = System.nanoTime();
    double worstDueMs = 0;
    for (long number = 0; System.nanoTime() - start < length.toNanos(); number++) {
      long due = start + (long) (number * 1e9 / TRANSACTIONS_PER_SECOND);
      LockSupport.parkNanos(due - System.nanoTime());
      long begin = System.nanoTime();
      HoldId id = new HoldId(start, number);
      long wakeAtMs = System.currentTimeMillis() + TimeUnit.SECONDS.toMillis(6);
      write(
          storage,
          new Mutation.Hold(
              id, message.queueId(), message, HoldKind.TRANSACTION, wakeAtMs, Bytes.utf8("")));
      write(storage, new Mutation.Release(id));
      latency.recordValue(System.nanoTime() - begin);
      if (number % (long) TRANSACTIONS_PER_SECOND == 0) {
        long queryStart = System.nanoTime();
        storage
            .escrow()
            .due(HoldKind.TRANSACTION, Optional.empty(), System.currentTimeMillis(), 100);
        worstDueMs = Math.max(worstDueMs, (System.nanoTime() - queryStart) / 1e6);
      }
    }
    return new Transactions(latency, worstDueMs);
  }

  private static void write(Storage storage, Mutation mutation) {
    try {
      storage.write(WriteBatch.of(mutation)).toCompletableFuture().join();
    } catch (CompletionException e) {
      throw new IllegalStateException("a transaction failed", e);
    }
  }

  /**
   * Returns the numbers of dead row versions that have not been vacuumed, according to the latest
   * database statistics.
   */
  private static String deadRows(String url) throws SQLException {
    return RawSqlDialect.queryFirstValue(
        url,
        "select coalesce(string_agg(relname || ' ' || n_dead_tup, ', ' order by n_dead_tup desc),"
            + " 'none') from pg_stat_user_tables where n_dead_tup > 1000 and schemaname ="
            + " current_schema()");
  }
}
