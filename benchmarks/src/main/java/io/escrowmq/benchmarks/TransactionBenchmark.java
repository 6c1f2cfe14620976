package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.Measurement;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.Setup;
import io.escrowmq.benchmarks.harness.Target;
import io.escrowmq.benchmarks.harness.Turns;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Compares transactional sends with plain sends and with Apache RocketMQ, using the official client. Both servers stay up and everything is measured in alternating rounds, so that changes in machine speed affect all results equally. The ratios are medians over the rounds. The server that is not being measured is suspended, because transaction decisions are one-way requests that a broker may keep processing for seconds.
 */
record TransactionBenchmark(Setup setup, int turns) {

  private static final int WARM_UP_TURNS = 3;

  /**
   * A server counts as idle when it uses at most this much CPU time in one sampling interval.
   */
  private static final Duration QUIET = Duration.ofMillis(20);

  private static final Duration SAMPLE = Duration.ofMillis(200);
  private static final Duration MOST_LEFT = Duration.ofSeconds(20);

  TransactionBenchmark(Setup setup) {
    this(setup, setup.number("turns", 5));
  }

  void run() throws Exception {
    new Contenders(setup)
        .compare(targets -> {
          List<OfficialProducers> all = new ArrayList<>();
          try {
            for (Target target : targets) {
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

  /**
   * The plain and the transactional series of one server.
   */
  private record Both(Series plain, Series transactional) {}

  private void measure(List<OfficialProducers> producers, int threads) throws Exception {
    ClientLoad load = new ClientLoad(setup.length());
    setup.print("%n%d threads, %d turns of %d s%n", threads, turns, load.length().toSeconds());
    List<Both> all =
        producers.stream()
            .map(it -> new Both(new Series(it, false), new Series(it, true)))
            .toList();
    try {
      for (int turn = -WARM_UP_TURNS; turn < turns; turn++) {
        for (Both server : all) {
          server.plain.target.resume();
          server.plain.turn(load, threads, turn >= 0);
          server.transactional.turn(load, threads, turn >= 0);
          server.plain.target.pause();
        }
      }
    } finally {
      all.forEach(server -> server.plain.target.resume());
    }
    all.forEach(server -> setup.print("%s%n%s%n", server.plain, server.transactional));
    all.forEach(server -> ratio(server.transactional, server.plain, it -> it.sent));
    if (all.size() > 1) {
      Both ours = all.getFirst();
      Both theirs = all.getLast();
      ratio(ours.plain, theirs.plain, it -> it.sent);
      ratio(ours.transactional, theirs.transactional, it -> it.sent);
      setup.print("counting only what consumers could read by the end of the turn, ");
      ratio(ours.transactional, theirs.transactional, it -> it.visible);
    }
    setup.print("targets: 0.55 of plain sends, 1.5 times RocketMQ's transactional ones%n");
  }

  private void ratio(Series one, Series other, Function<Series, Turns> what) {
    double ratio = what.apply(one).medianRatio(what.apply(other));
    setup.print("%.2f times: %s, over %s%n", ratio, one.name, other.name);
  }

  /**
   * The rounds of one kind of send on one server.
   */
  private static final class Series {

    private final String name;
    private final Target target;
    private final OfficialProducers producers;
    private final boolean inTransaction;
    private final Turns sent = new Turns();
    private final Turns visible = new Turns();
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
    void turn(ClientLoad load, int threads, boolean counts) throws Exception {
      String topic = "bench-" + System.nanoTime();
      long visibleBefore = producers.create(topic);
      Duration cpuBefore = target.cpu();
      Measurement measured =
          load.measure(
              threads,
              () -> inTransaction ? producers.sendInTransaction(topic) : producers.send(topic));
      long visibleAtEnd = producers.visible(topic) - visibleBefore;
      awaitQuiet();
      if (!counts) {
        rates.add(Setup.format("warm-up %,.0f", measured.perSecond()));
        return;
      }
      cpu = cpu.plus(target.cpu()).minus(cpuBefore);
      sent.add(measured);
      visible.add(measured.withOperations(visibleAtEnd));
      neverVisible += measured.operations() - (producers.visible(topic) - visibleBefore);
      rates.add(Setup.format("%,.0f", measured.perSecond()));
    }

    /**
     * Waits until the server has finished its remaining work. Transaction decisions are one-way requests, and the RocketMQ broker keeps processing them for seconds.
     */
    private void awaitQuiet() throws InterruptedException {
      long deadline = System.nanoTime() + MOST_LEFT.toNanos();
      Duration before = target.cpu();
      Duration used = SAMPLE;
      while (used.compareTo(QUIET) > 0 && System.nanoTime() < deadline) {
        TimeUnit.NANOSECONDS.sleep(SAMPLE.toNanos());
        Duration now = target.cpu();
        used = now.minus(before);
        before = now;
      }
    }

    @Override
    public String toString() {
      Measurement sum = sent.sum();
      return Setup.format(
          "%-36s %s%n  turns: %s%n  consumers could read %,.0f/s by the end of the turn,"
              + " %.1f %% not when it was quiet",
          name,
          sum.beside(cpu),
          String.join(" ", rates),
          visible.sum().perSecond(),
          100.0 * neverVisible / sum.operations());
    }
  }
}
