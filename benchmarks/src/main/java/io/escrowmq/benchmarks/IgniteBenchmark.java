package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.engines.IgniteBaseline;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.dev.ignite.DevIgnite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Compares sends of the official client, through a server with the engine {@code ignite}, with
 * batched inserts of equal rows into the same cluster. The loads alternate in rounds. Fails unless
 * the table finally has one row for each acknowledgement.
 */
final class IgniteBenchmark {
  private static final String STORE = "server";
  private static final String TOPIC = "bench";
  private static final int NODES = 3;
  private static final int BATCH_ROWS = 500;

  /**
   * A transaction inserts and deletes a half message, and inserts a message, a decision and an
   * audit record.
   */
  private static final int ROWS_PER_TRANSACTION = 5;

  private static final int WARM_UP_ROUNDS = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final BenchmarkSetup setup;
  private final ClientLoad load;
  private final int threads;
  private final int rounds;
  private long sent;

  IgniteBenchmark(BenchmarkSetup setup) {
    this.setup = setup;
    this.load = new ClientLoad(Duration.ofSeconds(setup.number("seconds", 5)));
    // Half of the senders wait for the running commit, and the others form the next one.
    this.threads = setup.number("threads", 2 * BATCH_ROWS);
    this.rounds = setup.number("turns", 5);
  }

  void run() throws Exception {
    setup.print(
        "%n%d Ignite nodes and replicas with raft.fsync, bodies of %d bytes, %d threads, %d rounds of %d s, write deadline %d s%n",
        NODES,
        OfficialProducers.BODY_BYTES,
        threads,
        rounds,
        load.length().toSeconds(),
        TIMEOUT.toSeconds());
    try (DevIgnite ignite = DevIgnite.start(NODES)) {
      List<String> settings = new ArrayList<>(ignite.serverSettings(STORE));
      settings.add("--escrowmq.storage.type=ignite");
      // A saturated cluster pauses for seconds. The inserts wait for it, so the sends must too.
      settings.add("--escrowmq.storage.ignite.write-deadline=" + TIMEOUT.toSeconds() + "s");
      new BenchmarkServers(setup)
          .withEscrowMq(
              "EscrowMQ on ignite",
              settings,
              target -> {
                try (OfficialProducers producers = new OfficialProducers(target)) {
                  producers.setSendTimeout(TIMEOUT);
                  sent = producers.create(TOPIC);
                  try (IgniteBaseline baseline = new IgniteBaseline(ignite.addresses())) {
                    measure(producers, baseline);
                  }
                }
              });
    }
  }

  private void measure(OfficialProducers producers, IgniteBaseline baseline) throws Exception {
    RoundResults inserts = new RoundResults();
    RoundResults plain = new RoundResults();
    RoundResults transactional = new RoundResults();
    long inserted = 0;
    for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
      plain.add(round, send(producers, threads, () -> producers.send(TOPIC)));
      transactional.add(
          round,
          send(
              producers,
              Math.ceilDiv(threads, ROWS_PER_TRANSACTION),
              () -> producers.sendInTransaction(TOPIC)));
      // The inserts come last, so that the baseline's snapshot for the recount includes all sends.
      LoadResult result = load.measure(1, () -> baseline.insert(BATCH_ROWS));
      inserts.add(round, result);
      inserted += result.operations();
    }
    setup.print("%-26s %s%n", "inserts, " + BATCH_ROWS + " rows a commit", inserts.sum());
    setup.print("%-26s %s%n", "plain sends", plain.formatAgainst(inserts, "inserts"));
    setup.print(
        "%-26s %s%n", "transactional sends", transactional.formatAgainst(inserts, "inserts"));
    requireCount("rows of the server", baseline.count(STORE), sent);
    requireCount("rows of the baseline", baseline.count(IgniteBaseline.STORE), inserted);
    setup.print(
        "recount in Ignite, with the warm-up: exactly %,d sent and %,d inserted rows%n",
        sent, inserted);
  }

  /** Measures sends until the last message is visible. */
  private LoadResult send(OfficialProducers producers, int senders, ClientLoad.Operation send)
      throws Exception {
    LoadResult acknowledged = load.measure(senders, send);
    LoadResult visible =
        SendSeries.recount("ignite", acknowledged, () -> producers.visible(TOPIC) - sent, TIMEOUT);
    sent += acknowledged.operations();
    return visible;
  }

  private static void requireCount(String name, long found, long acknowledged) {
    if (found != acknowledged) {
      throw new IllegalStateException(
          found + " " + name + " for " + acknowledged + " acknowledgements");
    }
  }
}
