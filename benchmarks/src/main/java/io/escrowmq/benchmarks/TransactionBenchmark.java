package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.TransactionServers.RunningServer;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import java.util.List;

/**
 * Compares transactional sends with plain sends, between stores and with Apache RocketMQ, using the
 * official client. All servers stay up and are measured in alternating rounds, so that changes in
 * machine speed affect all results equally. The ratios are medians over the rounds.
 */
final class TransactionBenchmark {

  private final BenchmarkSetup setup;
  private final TransactionServers servers;
  private final List<String> kinds;
  private final int rounds;
  private final long warmUpRounds;

  TransactionBenchmark(BenchmarkSetup setup) {
    this.setup = setup;
    this.servers = new TransactionServers(setup);
    this.kinds = BenchmarkSetup.chosen(setup.options(), "what", List.of("plain", "transactional"));
    this.rounds = setup.number("turns", 5);
    int seconds = (int) setup.length().toSeconds();
    this.warmUpRounds = Math.ceilDiv(setup.number("warm-seconds", 3 * seconds), seconds);
  }

  void run() throws Exception {
    servers.compare(running -> {
      for (int threads : Bench.threads(setup.options(), "16,64")) {
        measure(running, threads);
      }
    });
  }

  private void measure(List<RunningServer> running, int threads) throws Exception {
    ClientLoad load = new ClientLoad(setup.length());
    setup.print("%n%d threads, %d rounds of %d s%n", threads, rounds, load.length().toSeconds());
    List<SendSeries> all =
        running.stream()
            .flatMap(server ->
                kinds.stream().map(kind -> new SendSeries(server, kind.equals("transactional"))))
            .toList();
    try {
      for (long round = -warmUpRounds; round < rounds; round++) {
        for (SendSeries series : all) {
          series.resumeServer();
          series.runRound(load, threads, round >= 0);
          series.pauseServer();
        }
      }
    } finally {
      all.forEach(SendSeries::resumeServer);
    }
    all.forEach(series -> setup.print("%s%n", series));
    printRatios(all);
  }

  /** Compares each series with the plain sends of its server, and with the last server. */
  private void printRatios(List<SendSeries> all) {
    int lastServer = all.size() - kinds.size();
    for (int i = 0; i < all.size(); i++) {
      int kind = i % kinds.size();
      if (kind > 0) {
        setup.print("%s%n", all.get(i).formatRatio(all.get(i - kind)));
      }
      if (i < lastServer) {
        setup.print("%s%n", all.get(i).formatRatio(all.get(lastServer + kind)));
      }
    }
  }
}
