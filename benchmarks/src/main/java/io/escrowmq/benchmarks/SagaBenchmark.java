package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.engines.RawSqlDialect;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Measures sagas of three steps, each an update in PostgreSQL, from the start until the application
 * is notified of the end. Both servers and the database sync to disk. CPU time is measured for the
 * whole machine.
 */
record SagaBenchmark(BenchmarkSetup setup) {
  static final int ACCOUNTS = 10_000;

  private static final Duration WARM_UP_DURATION = Duration.ofSeconds(30);
  private static final int WARM_UP_THREADS = 16;

  /** The length of a clock tick in /proc/stat. */
  private static final double MS_PER_TICK = 10;

  /** A system that runs sagas. */
  interface SagaRunner {
    /**
     * Runs sagas for the given duration. Each thread starts a new saga when its previous saga has
     * ended.
     */
    RunResult run(int threads, Duration length) throws Exception;
  }

  record RunResult(long sagas, long medianNanos) {}

  private record Figures(double perSecond, double medianMs, double cpuMs) {}

  /** A system under test, with the database that its sagas update. */
  private record Entry(String name, SagaRunner sagaRunner, String database, LongAdder sagas) {
    Entry(String name, SagaRunner sagaRunner, String database) {
      this(name, sagaRunner, database, new LongAdder());
    }

    RunResult run(int threads, Duration length) throws Exception {
      RunResult runResult = sagaRunner.run(threads, length);
      sagas.add(runResult.sagas());
      return runResult;
    }
  }

  void run() throws Exception {
    List<Integer> levels = Bench.threads(setup.options(), "1,64");
    if (setup.number("turns", 3) > 0) {
      compare(levels);
    }
    restart(setup.number("pending", 1_000_000));
  }

  private void compare(List<Integer> levels) throws Exception {
    try (DevPostgres postgres = DevPostgres.start()) {
      String fenced = withAccounts(postgres.url("fenced"));
      String bare = withAccounts(postgres.url("bare"));
      String theirs = withAccounts(postgres.url("theirs"));
      RawSqlDialect.execute(
          fenced,
          TableSchema.DEFAULT.script(
              DatabaseVendor.POSTGRESQL, ApplicationTable.STEP, ApplicationTable.INBOX_CHECKPOINT));
      try (ServerProcess server = server();
          SagaLoad withFence = new SagaLoad(server.nameServer(), fenced, true);
          SagaLoad without = new SagaLoad(server.nameServer(), bare, false);
          SeataProcesses seata = new SeataProcesses(setup.folder("seata"), theirs)) {
        List<Entry> entries =
            List.of(
                new Entry("Seata", seata, theirs),
                new Entry("EscrowMQ, the same steps", without, bare),
                new Entry("EscrowMQ, with the fence", withFence, fenced));
        for (Entry entry : entries) {
          entry.run(WARM_UP_THREADS, WARM_UP_DURATION);
        }
        for (int threads : levels) {
          measureInRounds(entries, threads);
        }
        for (Entry entry : entries) {
          requireBooked(entry.database(), entry.sagas().sum());
        }
      }
    }
  }

  private void measureInRounds(List<Entry> entries, int threads) throws Exception {
    Map<Entry, List<Figures>> figures = new LinkedHashMap<>();
    for (int round = 0; round < setup.number("turns", 3); round++) {
      for (Entry entry : entries) {
        figures.computeIfAbsent(entry, _ -> new ArrayList<>()).add(measure(entry, threads));
      }
    }
    setup.print("%d concurrent sagas, medians over the rounds%n", threads);
    double peer = median(figures.values().iterator().next(), Figures::perSecond);
    figures.forEach((entry, rounds) ->
        setup.print(
            "%-25s %6.0f sagas/s (%.2fx), median %6.1f ms, CPU %5.2f ms per saga%n",
            entry.name(),
            median(rounds, Figures::perSecond),
            median(rounds, Figures::perSecond) / peer,
            median(rounds, Figures::medianMs),
            median(rounds, Figures::cpuMs)));
  }

  private static double median(List<Figures> rounds, Function<Figures, Double> figure) {
    return RoundResults.median(rounds.stream().map(figure).toList());
  }

  private ServerProcess server() {
    return BenchmarkSetup.server(
        setup.folder("saga"), ServerFlags.withClassCache(BenchmarkSetup.serverJar()), List.of());
  }

  private Figures measure(Entry entry, int threads) throws Exception {
    long ticks = busyTicks();
    long beginNanos = System.nanoTime();
    RunResult runResult = entry.run(threads, setup.length());
    double seconds = (System.nanoTime() - beginNanos) / 1e9;
    return new Figures(
        runResult.sagas() / seconds,
        runResult.medianNanos() / 1e6,
        (busyTicks() - ticks) * MS_PER_TICK / runResult.sagas());
  }

  /**
   * Returns the whole machine's busy CPU time in clock ticks: the sum of user, nice, system, irq
   * and softirq in /proc/stat.
   */
  private static long busyTicks() throws IOException {
    String[] all = Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +", -1);
    return IntStream.of(1, 2, 3, 6, 7).mapToLong(column -> Long.parseLong(all[column])).sum();
  }

  /**
   * Measures a restart with many open sagas. The sagas stay open because no worker serves their
   * steps.
   */
  private void restart(int open) {
    if (open == 0) {
      return;
    }
    try (ServerProcess server = server();
        EscrowClient client =
            EscrowClient.at(server.nameServer()).timeout(Duration.ofMinutes(1)).start()) {
      long beginNanos = System.nanoTime();
      for (int first = 0; first < open; first += 1_000) {
        client
            .sendEach(
                IntStream.range(first, Math.min(open, first + 1_000))
                    .mapToObj(i -> SagaLoad.start("open-" + i))
                    .toList())
            .forEach(CompletableFuture::join);
      }
      awaitRunning(server, "open-" + (open - 1), open);
      setup.print("%d sagas are open after %.0f s%n", open, (System.nanoTime() - beginNanos) / 1e9);
      server.kill();
      beginNanos = System.nanoTime();
      server.restart();
      client.send(SagaLoad.start("next"));
      awaitRunning(server, "next", open + 1);
      setup.print(
          "after SIGKILL, the next saga is running within %.1f s%n",
          (System.nanoTime() - beginNanos) / 1e9);
    }
  }

  private static void awaitRunning(ServerProcess server, String key, int open) {
    long deadline = System.nanoTime() + Duration.ofMinutes(30).toNanos();
    while (!server.get("/api/v1/sagas?saga=three&key=" + key).contains("RUNNING")) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(open + " sagas did not start in time: " + server.logTail());
      }
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }
  }

  private static String withAccounts(String url) throws SQLException {
    RawSqlDialect.execute(
        url,
        "create table account (id int primary key, booked bigint); insert into account select generate_series(0, "
            + (ACCOUNTS - 1)
            + "), 0");
    return url;
  }

  private static void requireBooked(String url, long sagas) throws SQLException {
    String booked = RawSqlDialect.queryFirstValue(url, "select sum(booked) from account");
    if (Long.parseLong(booked) != 3 * sagas) {
      throw new IllegalStateException(
          sagas + " sagas made " + booked + " bookings instead of three each in " + url);
    }
  }
}
