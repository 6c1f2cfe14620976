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
 * Runs two servers on one database under a mixed load, and injects one fault in each round. After
 * each fault, a consumer group must resume on the queues of both brokers in time. At the end, no
 * acknowledged message may be missing.
 */
final class ClusterCampaign {

  static final int SHARDS = 2;
  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  private final Path directory;
  private final int rounds;
  private final long seed;
  private final Duration mostSilence;
  private final Ledger ledger = new Ledger();
  private final DeliveryChecker verdict = new DeliveryChecker(ledger);
  private final CountDownLatch never = new CountDownLatch(1);
  private final List<String> silences = new ArrayList<>();
  private long longestSilenceMs;

  /**
   * Creates a campaign.
   *
   * @param mostSilence how long consumers may receive nothing from one of the brokers after a fault
   */
  ClusterCampaign(Path directory, int rounds, long seed, Duration mostSilence) {
    this.mostSilence = mostSilence;
    this.directory = directory;
    this.rounds = rounds;
    this.seed = seed;
  }

  /** Provides the database, and injects faults into the database and the servers. */
  interface Faults {

    /** Starts the first or the second server. */
    ServerProcess start(int server, Path directory);

    /** Returns the pause of each sending thread between two messages. */
    default long sendPauseMs() {
      return 1;
    }

    /** Called when both servers are ready, before the first message is sent. */
    default void begin() throws SQLException {}

    /**
     * Injects a fault, ends it, and returns its name.
     *
     * @param goesOn waits until consumers resume after the fault with the given name
     */
    String strike(Random random, List<ServerProcess> servers, Consumer<String> goesOn)
        throws InterruptedException;

    /**
     * Returns the violations that the database's own data shows. Called after sending has stopped.
     */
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
    return ContinuingConsumer.forPausedServers(nameServers);
  }

  private void round(
      int round,
      Random random,
      Faults faults,
      List<ServerProcess> servers,
      ContinuingConsumer consumer)
      throws InterruptedException {
    // Not a wait for a condition: the pause makes the fault happen at a random time.
    never.await(200 + random.nextInt(1500), TimeUnit.MILLISECONDS);
    String of = "round " + round + ", ";
    String what =
        of + faults.strike(random, servers, fault -> awaitContinued(consumer, of + fault));
    // Usually both servers are back, and have divided the shards, before the next fault.
    awaitContinued(consumer, what + ", after it");
    if (round % 5 == 0 || round == rounds) {
      System.out.printf(
          "cluster campaign: %d of %d rounds; longest silence %d ms; %s%n",
          round, rounds, longestSilenceMs, ledger.summary());
    }
  }

  /**
   * Waits until the group has consumed a message from each broker that was sent after this call.
   */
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
