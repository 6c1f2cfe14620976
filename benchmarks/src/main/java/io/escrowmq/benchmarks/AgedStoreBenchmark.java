package io.escrowmq.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.benchmarks.TransactionServers.RunningServer;
import io.escrowmq.benchmarks.harness.BenchmarkDatabase;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LightLoad;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.ThrowingConsumer;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Compares transactional sends on an aged and on an empty PostgreSQL store, in alternating turns.
 * The turns are timed so that each retention pass of the aged store falls into one of its turns.
 */
final class AgedStoreBenchmark {
  static final String USAGE =
      """
      options of aged:
        --decisions N        decisions of the last seven days (default 30000000, at least 1000000); needs 200 bytes of disk for each
        --pending N          delayed messages that are due next month (default 1000000)
        --passes N           retention passes under load, one a minute (default 3)
        --threads N          sending threads (default 64)
        --postgres-set 'K=V K=V'  settings of both PostgreSQL servers (default: PostgreSQL's own)
      """;

  private static final double MIN_RATIO = 0.9;
  private static final int MIN_DECISIONS = 1_000_000;
  private static final ClientLoad TURN = new ClientLoad(Duration.ofSeconds(5));
  private static final int WARM_UP_TURNS = 8;

  /** The default of {@code storage.jdbc.retention-interval-ms}. */
  private static final Duration PASS_INTERVAL = Duration.ofMinutes(1);

  /** The time for one turn on each store, with their recounts. */
  private static final Duration PAIR_OF_TURNS = Duration.ofSeconds(14);

  private final BenchmarkSetup setup;
  private final int decisionCount;
  private final int pending;
  private final int passes;
  private final int threads;
  private final Map<String, String> postgresSettings = new HashMap<>();

  AgedStoreBenchmark(BenchmarkSetup setup) {
    this.setup = setup;
    this.decisionCount = setup.number("decisions", 30_000_000);
    this.pending = setup.number("pending", 1_000_000);
    this.passes = setup.number("passes", 3);
    this.threads = setup.number("threads", 64);
    if (decisionCount < MIN_DECISIONS || pending < 0 || passes < 1 || threads < 1) {
      throw new IllegalArgumentException(
          "aged needs at least --decisions 1000000, --pending 0, --passes 1 and --threads 1");
    }
    if (setup.options().containsKey("seconds")) {
      throw new IllegalArgumentException("aged takes --passes instead of --seconds");
    }
    readPostgresSettings(setup.option("postgres-set", ""));
  }

  private void readPostgresSettings(String option) {
    for (String setting : option.split(" +", -1)) {
      String[] parts = setting.split("=", 2);
      if (parts.length == 2) {
        postgresSettings.put(parts[0], parts[1]);
      } else if (!setting.isEmpty()) {
        throw new IllegalArgumentException("--postgres-set takes KEY=VALUE, not " + setting);
      }
    }
  }

  /** Fails if a send is refused, a message is missing, or the aged store is too slow. */
  void run() throws Exception {
    try (BenchmarkDatabase aged = BenchmarkDatabase.postgres(postgresSettings);
        BenchmarkDatabase empty = BenchmarkDatabase.postgres(postgresSettings);
        HikariDataSource pool = aged.newPool("store")) {
      pool.setMaximumPoolSize(1);
      AgedDecisions decisions = new AgedDecisions(pool);
      setup.print("sending %,d delayed messages%n", pending);
      withServer("aged store", aged, this::sendDelayed);
      setup.print("inserting %,d decisions%n", decisionCount);
      decisions.fill(decisionCount);
      setup.print("aged store: %s%n", decisions.describe());
      withSeries(
          "empty store",
          empty,
          onEmpty -> withSeries("aged store", aged, onAged -> compare(onAged, onEmpty, decisions)));
    }
  }

  private void sendDelayed(BenchmarkTarget server) {
    Instant nextMonth = Instant.now().plus(Duration.ofDays(30));
    try (EscrowClient client = EscrowClient.at(server.nameServer()).start()) {
      LightLoad.send(
          client,
          0,
          pending,
          number ->
              Outgoing.to("standing-orders", new byte[100])
                  .deliverAt(nextMonth.plusSeconds(number)));
    }
  }

  private void withServer(
      String name, BenchmarkDatabase database, ThrowingConsumer<BenchmarkTarget> work)
      throws Exception {
    List<String> settings =
        List.of(
            "--escrowmq.storage.type=jdbc", "--escrowmq.storage.jdbc.url=" + database.url("store"));
    new BenchmarkServers(setup).withEscrowMq(name, settings, work);
  }

  private void withSeries(
      String name, BenchmarkDatabase database, ThrowingConsumer<SendSeries> work) throws Exception {
    withServer(
        name,
        database,
        server -> {
          try (OfficialProducers producers = new OfficialProducers(server)) {
            work.accept(new SendSeries(new RunningServer(producers, database.process()), true));
          }
        });
  }

  private void compare(SendSeries aged, SendSeries empty, AgedDecisions decisions)
      throws Exception {
    for (int turn = 0; turn < WARM_UP_TURNS; turn++) {
      aged.runRound(TURN, threads, false);
      empty.runRound(TURN, threads, false);
    }
    runThroughPasses(aged, empty, decisions);
    double ratio = aged.total().perSecond() / empty.total().perSecond();
    setup.print("%n%s%n%s%nmedian turn: %s%n", aged, empty, aged.formatRatio(empty));
    setup.print(
        "all turns: ratio %.2f; no send was refused; slowest send %.0f ms, on the empty store %.0f ms%n",
        ratio, aged.total().millis(100), empty.total().millis(100));
    if (ratio < MIN_RATIO) {
      throw new IllegalStateException("the ratio is below the target of " + MIN_RATIO);
    }
  }

  private void runThroughPasses(SendSeries aged, SendSeries empty, AgedDecisions decisions)
      throws Exception {
    Duration ageAtDeletion = awaitPass(decisions);
    Instant deadline = Instant.now().plus(PASS_INTERVAL.multipliedBy(3L * passes));
    int seen = 0;
    while (seen < passes) {
      requireBefore(deadline);
      Instant lastPass = Instant.ofEpochMilli(decisions.oldestMs()).plus(ageAtDeletion);
      Duration untilPass = Duration.between(Instant.now(), lastPass.plus(PASS_INTERVAL));
      if (untilPass.compareTo(PAIR_OF_TURNS) < 0) {
        Thread.sleep(untilPass.minusSeconds(1));
      }
      long oldestMs = decisions.oldestMs();
      double agedRate = aged.runRound(TURN, threads, true).perSecond();
      long expiredMs = decisions.oldestMs() - oldestMs;
      double emptyRate = empty.runRound(TURN, threads, true).perSecond();
      setup.print("aged %,.0f/s, empty %,.0f/s: %.2f", agedRate, emptyRate, agedRate / emptyRate);
      if (expiredMs > PASS_INTERVAL.toMillis() / 2) {
        setup.print("; pass %d deleted the decisions of %d s", ++seen, expiredMs / 1000);
      }
      setup.print("%n");
    }
  }

  /**
   * Waits for a retention pass, and returns the age of the oldest decision that the pass kept. The
   * age exceeds the retention, because the time without a server does not count.
   */
  private static Duration awaitPass(AgedDecisions decisions) throws InterruptedException {
    Instant deadline = Instant.now().plus(PASS_INTERVAL.multipliedBy(3));
    long oldestMs = decisions.oldestMs();
    while (decisions.oldestMs() == oldestMs) {
      requireBefore(deadline);
      Thread.sleep(100);
    }
    Instant start = Instant.now();
    while (decisions.oldestMs() != oldestMs) {
      oldestMs = decisions.oldestMs();
      Thread.sleep(1_000);
    }
    return Duration.between(Instant.ofEpochMilli(oldestMs), start);
  }

  private static void requireBefore(Instant deadline) {
    if (Instant.now().isAfter(deadline)) {
      throw new IllegalStateException("the retention did not delete decisions once a minute");
    }
  }
}
