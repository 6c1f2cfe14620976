package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.RoundResults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Compares transactional sends with plain sends and with Apache RocketMQ, using the official
 * client. Both servers stay up and everything is measured in alternating rounds, so that changes in
 * machine speed affect all results equally. The ratios are medians over the rounds. The server that
 * is not being measured is suspended, because transaction decisions are one-way requests that a
 * broker may keep processing for seconds.
 */
record TransactionBenchmark(BenchmarkSetup setup, int rounds) {

  private static final int WARM_UP_ROUNDS = 3;

  /** A server counts as idle when it uses at most this much CPU time in one sampling interval. */
  private static final Duration MAX_IDLE_CPU_TIME = Duration.ofMillis(20);

  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);
  private static final Duration IDLE_WAIT_TIMEOUT = Duration.ofSeconds(20);

  TransactionBenchmark(BenchmarkSetup setup) {
    this(setup, setup.number("turns", 5));
  }

  void run() throws Exception {
    new BenchmarkServers(setup)
        .compare(targets -> {
          List<OfficialProducers> all = new ArrayList<>();
          try {
            for (BenchmarkTarget target : targets) {
              all.add(new OfficialProducers(target));
            }
            for (int threads : Bench.threads(setup.options(), "16,64")) {
              measure(all, threads);
            }
          } finally {
            all.forEach(OfficialProducers::close);
          }
        });
  }

  /** The plain and the transactional series of one server. */
  private record ServerSeries(Series plain, Series transactional) {}

  private void measure(List<OfficialProducers> producers, int threads) throws Exception {
    ClientLoad load = new ClientLoad(setup.length());
    setup.print("%n%d threads, %d rounds of %d s%n", threads, rounds, load.length().toSeconds());
    List<ServerSeries> all =
        producers.stream()
            .map(it -> new ServerSeries(new Series(it, false), new Series(it, true)))
            .toList();
    try {
      for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
        for (ServerSeries server : all) {
          server.plain.target.resume();
          server.plain.runRound(load, threads, round >= 0);
          server.transactional.runRound(load, threads, round >= 0);
          server.plain.target.pause();
        }
      }
    } finally {
      all.forEach(server -> server.plain.target.resume());
    }
    all.forEach(server -> setup.print("%s%n%s%n", server.plain, server.transactional));
    all.forEach(server -> ratio(server.transactional, server.plain, it -> it.sent));
    if (all.size() > 1) {
      ServerSeries ours = all.getFirst();
      ServerSeries theirs = all.getLast();
      ratio(ours.plain, theirs.plain, it -> it.sent);
      ratio(ours.transactional, theirs.transactional, it -> it.sent);
      setup.print("counting only messages visible to consumers by the end of the round, ");
      ratio(ours.transactional, theirs.transactional, it -> it.visible);
    }
    setup.print("targets: 0.55 of plain sends, 1.5 times RocketMQ's transactional ones%n");
  }

  private void ratio(Series one, Series other, Function<Series, RoundResults> what) {
    double ratio = what.apply(one).medianRatio(what.apply(other));
    setup.print("ratio %.2f: %s to %s%n", ratio, one.name, other.name);
  }

  /**
   * Runs the rounds of either plain or transactional sends on one server, and accumulates their
   * results.
   */
  private static final class Series {

    private final String name;
    private final BenchmarkTarget target;
    private final OfficialProducers producers;
    private final boolean inTransaction;
    private final RoundResults sent = new RoundResults();
    private final RoundResults visible = new RoundResults();
    private final List<String> rates = new ArrayList<>();
    private Duration cpu = Duration.ZERO;
    private long neverVisible;

    Series(OfficialProducers producers, boolean inTransaction) {
      this.target = producers.target();
      this.name = (inTransaction ? "transactional, " : "plain, ") + target.name();
      this.producers = producers;
      this.inTransaction = inTransaction;
    }

    /**
     * Runs one round on a new topic, so that late decisions from earlier rounds are not counted.
     */
    void runRound(ClientLoad load, int threads, boolean isMeasured) throws Exception {
      String topic = "bench-" + System.nanoTime();
      long visibleBefore = producers.create(topic);
      Duration cpuBefore = target.cpu();
      LoadResult measured =
          load.measure(
              threads,
              () -> inTransaction ? producers.sendInTransaction(topic) : producers.send(topic));
      long visibleAtEnd = producers.visible(topic) - visibleBefore;
      awaitIdle();
      if (!isMeasured) {
        rates.add(BenchmarkSetup.format("warm-up %,.0f", measured.perSecond()));
        return;
      }
      cpu = cpu.plus(target.cpu()).minus(cpuBefore);
      sent.add(measured);
      visible.add(measured.withOperations(visibleAtEnd));
      neverVisible += measured.operations() - (producers.visible(topic) - visibleBefore);
      rates.add(BenchmarkSetup.format("%,.0f", measured.perSecond()));
    }

    /**
     * Waits until the server has finished its remaining work. Transaction decisions are one-way
     * requests, and the RocketMQ broker keeps processing them for seconds.
     */
    private void awaitIdle() throws InterruptedException {
      long deadline = System.nanoTime() + IDLE_WAIT_TIMEOUT.toNanos();
      Duration before = target.cpu();
      Duration used = SAMPLE_INTERVAL;
      while (used.compareTo(MAX_IDLE_CPU_TIME) > 0 && System.nanoTime() < deadline) {
        TimeUnit.NANOSECONDS.sleep(SAMPLE_INTERVAL.toNanos());
        Duration now = target.cpu();
        used = now.minus(before);
        before = now;
      }
    }

    @Override
    public String toString() {
      LoadResult sum = sent.sum();
      return BenchmarkSetup.format(
          "%-36s %s%n  rounds: %s%n  visible to consumers by the end of the round: %,.0f/s;"
              + " still invisible once the server was idle: %.1f %%",
          name,
          sum.formatWithCpu(cpu),
          String.join(" ", rates),
          visible.sum().perSecond(),
          100.0 * neverVisible / sum.operations());
    }
  }
}
