package io.escrowmq.crash;

import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Two servers on one database under a mixed load, with a fault in each round. After each fault a
 * consumer group must go on with the queues of both brokers in time, and in the end nothing of what
 * was promised may be missing.
 */
final class ClusterCampaign {

  static final int SHARDS = 2;
  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  private final Path directory;
  private final int rounds;
  private final long seed;
  private final Duration mostSilence;
  private final Ledger ledger = new Ledger();
  private final Verdict verdict = new Verdict(ledger);
  private final CountDownLatch never = new CountDownLatch(1);
  private final List<String> silences = new ArrayList<>();
  private long longestSilenceMs;

  /**
   * A campaign.
   *
   * @param mostSilence how long consumers may hear nothing from one of the brokers after a fault
   */
  ClusterCampaign(Path directory, int rounds, long seed, Duration mostSilence) {
    this.mostSilence = mostSilence;
    this.directory = directory;
    this.rounds = rounds;
    this.seed = seed;
  }

  /** A database, and what happens to it and to its servers. */
  interface Faults {

    /** Starts the first or the second server. */
    ServerProcess start(int server, Path directory);

    /** Between two messages of each thread. */
    default long sendPauseMs() {
      return 1;
    }

    /** Both servers serve, and nothing was sent yet. */
    default void begin() throws SQLException {}

    /**
     * Brings a fault about and ends it; its name.
     *
     * @param goesOn waits until consumers go on after the fault of that name
     */
    String strike(Random random, List<ServerProcess> servers, Consumer<String> goesOn)
        throws InterruptedException;

    /** What the database itself shows to have gone wrong, once nothing is sent any more. */
    default List<String> violations() {
      return List.of();
    }
  }

  /** Runs the campaign; returns every violation found. */
  List<String> run(Faults faults) throws Exception {
    System.out.printf("cluster campaign: %d rounds, seed %d%n", rounds, seed);
    try (ServerProcess one = faults.start(0, directory.resolve("one"));
        ServerProcess two = faults.start(1, directory.resolve("two"))) {
      String nameServers = one.nameServer() + ";" + two.nameServer();
      ClusterServers.awaitShared(one, two);
      faults.begin();
      try (MixedLoad load = new MixedLoad(nameServers, ledger, seed, faults.sendPauseMs());
          ContinuingConsumer consumer = createTopicsAndConsume(load, nameServers)) {
        load.start();
        VisibleLog live = new VisibleLog(nameServers, "live");
        CountDownLatch done = new CountDownLatch(1);
        Thread reader = new Thread(() -> verdict.readUntil(live, done), "live-reader");
        reader.start();
        Random random = new Random(seed);
        awaitContinued(consumer, "the start");
        for (int round = 1; round <= rounds; round++) {
          round(round, random, faults, List.of(one, two), consumer);
        }
        done.countDown();
        reader.join();
        load.stopSending();
        verdict.settle(live);
        verdict.checkAgainstLedger(live);
        verdict.checkReread(nameServers, live);
        faults.violations().forEach(verdict::add);
        live.close();
        report(load, live, consumer);
      }
    }
    return verdict.violations();
  }

  private static ContinuingConsumer createTopicsAndConsume(MixedLoad load, String nameServers)
      throws Exception {
    load.createTopics();
    return new ContinuingConsumer(nameServers);
  }

  private void round(
      int round,
      Random random,
      Faults faults,
      List<ServerProcess> servers,
      ContinuingConsumer consumer)
      throws InterruptedException {
    // The random time before a fault is the experiment itself, not a wait for something.
    never.await(200 + random.nextInt(1500), TimeUnit.MILLISECONDS);
    String of = "round " + round + ", ";
    String what =
        of + faults.strike(random, servers, fault -> awaitContinued(consumer, of + fault));
    // Both servers are there again and divide the shards before the next fault, as a rule.
    awaitContinued(consumer, what + ", after it");
    if (round % 5 == 0 || round == rounds) {
      System.out.printf(
          "cluster campaign: %d of %d rounds; longest silence %d ms; %s%n",
          round, rounds, longestSilenceMs, ledger.summary());
    }
  }

  /** Waits until the group has consumed, from each broker, something that was sent from now on. */
  private void awaitContinued(ContinuingConsumer consumer, String what) {
    long sinceMs = System.currentTimeMillis();
    long sinceNanos = System.nanoTime();
    try {
      Awaitility.await("consumers to go on after " + what)
          .atMost(AWAIT_TIMEOUT)
          .pollInterval(Duration.ofMillis(20))
          .until(() -> consumer.brokersSince(sinceMs) == SHARDS);
    } catch (ConditionTimeoutException e) {
      verdict.add("consumers did not go on after " + what + ": " + consumer.state());
      return;
    }
    long silenceMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sinceNanos);
    longestSilenceMs = Math.max(longestSilenceMs, silenceMs);
    silences.add(what + ": " + silenceMs + " ms");
    if (silenceMs > mostSilence.toMillis()) {
      verdict.add("consumers went on only after " + silenceMs + " ms: " + what);
    }
  }

  private void report(MixedLoad load, VisibleLog live, ContinuingConsumer consumer) {
    silences.forEach(System.out::println);
    System.out.printf(
        "cluster campaign: %s; failed: %d sends, %d reads; %d messages visible; group consumed %d,"
            + " %d of them again; longest silence %d ms; %d violations; seed %d%n",
        ledger.summary(),
        load.failures(),
        verdict.failedReads(),
        live.copies().size(),
        consumer.consumed(),
        consumer.again(),
        longestSilenceMs,
        verdict.violations().size(),
        seed);
  }
}
