package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.Setup;
import io.escrowmq.benchmarks.harness.Turns;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.inbox.Fence;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Sagas of three steps, each an update in PostgreSQL, from the start until the application hears of
 * the end. Both servers and the database sync. Processor time is that of the whole machine.
 */
record SagaBenchmark(Setup setup) {
  static final int ACCOUNTS = 10_000;

  private static final Duration WARMING = Duration.ofSeconds(30);
  private static final int WARMING_THREADS = 16;

  /** Of /proc/stat. */
  private static final double MS_PER_TICK = 10;

  /** What runs sagas. */
  interface Contender {
    /** Each thread starts a saga when its last one has ended. */
    Run run(int threads, Duration length) throws Exception;
  }

  record Run(long sagas, long medianNanos) {}

  private record Figures(long sagas, double perSecond, double medianMs, double processorMs) {}

  void run() throws Exception {
    try (DevPostgres postgres = DevPostgres.start()) {
      String ours = withAccounts(postgres.url("ours"));
      String theirs = withAccounts(postgres.url("theirs"));
      execute(ours, Fence.ddl("PostgreSQL"));
      try (ServerProcess server = server();
          SagaLoad load = new SagaLoad(server.nameServer(), ours);
          SeataProcesses seata = new SeataProcesses(setup.folder("seata"), theirs)) {
        long theirSagas = seata.run(WARMING_THREADS, WARMING).sagas();
        long ourSagas = load.run(WARMING_THREADS, WARMING).sagas();
        for (int threads : Bench.threads(setup.options(), "1,64")) {
          List<Figures> here = new ArrayList<>();
          List<Figures> there = new ArrayList<>();
          for (int turn = 0; turn < setup.number("turns", 3); turn++) {
            here.add(measure(load, threads));
            there.add(measure(seata, threads));
          }
          setup.print(
              "%d at a time, medians of the turns: %.2f times as many%n",
              threads, print("EscrowMQ", here) / print("Seata", there));
          ourSagas += here.stream().mapToLong(Figures::sagas).sum();
          theirSagas += there.stream().mapToLong(Figures::sagas).sum();
        }
        requireBooked(ours, ourSagas);
        requireBooked(theirs, theirSagas);
      }
    }
    restart(setup.number("pending", 1_000_000));
  }

  private ServerProcess server() {
    return Setup.server(setup.folder("saga"), ServerFlags.started(Setup.serverJar()), List.of());
  }

  private Figures measure(Contender contender, int threads) throws Exception {
    long ticks = busyTicks();
    long beginNanos = System.nanoTime();
    Run run = contender.run(threads, setup.length());
    double seconds = (System.nanoTime() - beginNanos) / 1e9;
    return new Figures(
        run.sagas(),
        run.sagas() / seconds,
        run.medianNanos() / 1e6,
        (busyTicks() - ticks) * MS_PER_TICK / run.sagas());
  }

  /** User, nice, system, and interrupts of both kinds. */
  private static long busyTicks() throws IOException {
    String[] all = Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +", -1);
    return IntStream.of(1, 2, 3, 6, 7).mapToLong(column -> Long.parseLong(all[column])).sum();
  }

  /** Returns the rate. */
  private double print(String name, List<Figures> turns) {
    double perSecond = Turns.median(turns.stream().map(Figures::perSecond).toList());
    setup.print(
        "%-9s %6.0f sagas/s, median %6.1f ms, processor %5.2f ms a saga%n",
        name,
        perSecond,
        Turns.median(turns.stream().map(Figures::medianMs).toList()),
        Turns.median(turns.stream().map(Figures::processorMs).toList()));
    return perSecond;
  }

  /** Nobody serves the steps of these sagas. */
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
      awaitPlayed(server, "open-" + (open - 1), open);
      setup.print("%d sagas are open after %.0f s%n", open, (System.nanoTime() - beginNanos) / 1e9);
      server.kill();
      beginNanos = System.nanoTime();
      server.restart();
      client.send(SagaLoad.start("next"));
      awaitPlayed(server, "next", open + 1);
      setup.print(
          "after SIGKILL the next one runs within %.1f s%n",
          (System.nanoTime() - beginNanos) / 1e9);
    }
  }

  private static void awaitPlayed(ServerProcess server, String key, int open) {
    long deadline = System.nanoTime() + Duration.ofMinutes(30).toNanos();
    while (!server.get("/api/v1/sagas?saga=three&key=" + key).contains("RUNNING")) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(open + " sagas do not begin: " + server.logTail());
      }
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }
  }

  private static String withAccounts(String url) throws SQLException {
    execute(
        url,
        "create table account (id int primary key, booked bigint); insert into account select generate_series(0, "
            + (ACCOUNTS - 1)
            + "), 0");
    return url;
  }

  private static void execute(String url, String script) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(script);
    }
  }

  private static void requireBooked(String url, long sagas) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        ResultSet sum = statement.executeQuery("select sum(booked) from account")) {
      if (!sum.next() || sum.getLong(1) != 3 * sagas) {
        throw new IllegalStateException(
            sagas + " sagas have booked " + sum.getLong(1) + " times in " + url);
      }
    }
  }
}
