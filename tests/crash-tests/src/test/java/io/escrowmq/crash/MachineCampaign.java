package io.escrowmq.crash;

import io.escrowmq.crash.MachineFaults.Fault;
import io.escrowmq.crash.MachineFaults.Strike;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Runs three replicating servers on simulated machines, with official clients that send all kinds
 * of messages, and injects random faults one after another. After each fault, all members must
 * catch up without intervention. At the end, no message may be lost or duplicated, and no decision
 * reversed.
 */
final class MachineCampaign {

  private static final Duration BACK_IN_STEP = Duration.ofMinutes(4);
  private static final Duration START = Duration.ofMinutes(5);
  private static final int LEAST_FAULT_MS = Integer.getInteger("escrowmq.fault-least-ms", 3_000);
  private static final int MAX_FAULT_MS = Integer.getInteger("escrowmq.fault-most-ms", 12_000);
  private static final int SEND_PAUSE_MS = 150;
  private static final int BURST_PAUSE_MS = 2_000;

  private final Limits limits;
  private final Path directory;
  private final Path jar;
  private final long seed;
  private final Random random;
  private final Ledger ledger = new Ledger();
  private final DeliveryChecker verdict = new DeliveryChecker(ledger);
  private final CountDownLatch never = new CountDownLatch(1);
  private final List<Long> silencesMs = new ArrayList<>();
  private final List<Long> gapsMs = new ArrayList<>();

  /**
   * The length of a campaign, and the limits on outages.
   *
   * @param rounds the number of faults
   * @param time the time after which no further fault begins
   * @param silence the limit on the 99th percentile of the time in which a shard acknowledges
   *     nothing
   * @param gap the limit on the time in which a shard has no broker
   */
  record Limits(int rounds, Duration time, Duration silence, Duration gap) {}

  MachineCampaign(Path directory, Path jar, long seed, Limits limits) {
    this.directory = directory;
    this.jar = jar;
    this.seed = seed;
    this.random = new Random(seed);
    this.limits = limits;
  }

  /** Runs the campaign; returns every violation found. */
  List<String> run() throws Exception {
    System.out.printf("machine campaign: %s, seed %d%n", limits, seed);
    try (Machines machines = new Machines(directory);
        MachineServers servers = new MachineServers(machines, jar)) {
      Runtime.getRuntime() // Clean up even if this JVM is terminated.
          .addShutdownHook(
              new Thread(() -> {
                servers.close();
                machines.close();
              }));
      servers.rehearse();
      Machines.all().forEach(servers::start);
      servers.awaitWell(START);
      Optional<String> _ =
          servers.ask(0, "POST", "/api/v1/topics", "{\"name\":\"crash-pulse\",\"queues\":1}");
      underLoad(new MachineFaults(machines, servers), MachineServers.nameServers());
    }
    return verdict.violations();
  }

  private void underLoad(MachineFaults faults, String nameServers) throws Exception {
    try (MixedLoad load = new MixedLoad(nameServers, ledger, seed, SEND_PAUSE_MS);
        SequenceLoad sequences = new SequenceLoad(nameServers, ledger);
        BurstLoad bursts = new BurstLoad(nameServers, ledger, BURST_PAUSE_MS);
        BrokerOutageMonitor gaps = new BrokerOutageMonitor(faults.servers())) {
      load.createTopics();
      load.start();
      sequences.start();
      bursts.start();
      VisibleLog live = new VisibleLog(nameServers, "live");
      CountDownLatch done = new CountDownLatch(1);
      Thread reader = Thread.ofPlatform().start(() -> verdict.readUntil(live, done));
      List<ShardAvailabilityProbe> pulses = new ArrayList<>();
      for (int shard = 0; shard < Machines.COUNT; shard++) {
        int number = shard;
        pulses.add(new ShardAvailabilityProbe(nameServers, shard, () -> gaps.served(number)));
      }
      strikes(faults, pulses, gaps);
      done.countDown();
      reader.join();
      load.stopSending();
      sequences.stopSending();
      bursts.stopSending();
      verdict.settle(live);
      verdict.checkAgainstLedger(live);
      verdict.checkReread(nameServers, live);
      sequences.violations().forEach(verdict::add);
      bursts.violations(live).forEach(verdict::add);
      pulses.forEach(ShardAvailabilityProbe::close);
      live.close();
      report(load, live);
    }
  }

  private void strikes(
      MachineFaults faults, List<ShardAvailabilityProbe> pulses, BrokerOutageMonitor gaps)
      throws Exception {
    long end = System.nanoTime() + limits.time().toNanos();
    for (int round = 1; round <= limits.rounds() && System.nanoTime() < end; round++) {
      // Not a wait for a condition: the pause makes the fault happen at a random time.
      never.await(300 + random.nextInt(1_500), TimeUnit.MILLISECONDS);
      Strike strike = Strike.draw(random);
      pulses.forEach(ShardAvailabilityProbe::begin);
      gaps.begin();
      long began = System.nanoTime();
      faults.begin(strike);
      lasting(faults, strike);
      faults.end(strike);
      if (strike.fault().isOfAll()) {
        pulses.forEach(ShardAvailabilityProbe::begin);
        gaps.begin();
      }
      boolean inStep = isBackInStep(faults.servers(), "round " + round + ", " + strike);
      awaitGoingOn(pulses, "round " + round + ", " + strike);
      List<Long> silent = pulses.stream().map(ShardAvailabilityProbe::noteMs).toList();
      long gap = gaps.longestMs();
      gapsMs.add(gap);
      if (strike.fault()
          != Fault.KILL_ALL) { // After all servers were killed, the outage is their start-up time.
        silencesMs.addAll(silent);
      }
      System.out.printf(
          "round %d, %s: shards silent for %s ms, without a broker for %d ms; %s after %d s; load"
              + " %.0f; %s%n",
          round,
          strike,
          silent,
          gap,
          inStep ? "well" : "NOT WELL",
          Duration.ofNanos(System.nanoTime() - began).toSeconds(),
          ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(),
          ledger.summary());
    }
  }

  private void lasting(MachineFaults faults, Strike strike) throws InterruptedException {
    if (strike.fault() == Fault.ROLLING_UPDATE) {
      return;
    }
    int left = LEAST_FAULT_MS + random.nextInt(MAX_FAULT_MS - LEAST_FAULT_MS);
    boolean off = true;
    while (left > 0) {
      int part = Math.min(left, 200 + random.nextInt(2_000));
      never.await(part, TimeUnit.MILLISECONDS);
      left -= part;
      off = !off;
      faults.goOn(strike, off);
    }
  }

  /**
   * Waits until every member has caught up without intervention, and returns false after the
   * timeout.
   */
  private boolean isBackInStep(MachineServers servers, String what) {
    try {
      servers.awaitWell(BACK_IN_STEP);
      return true;
    } catch (ConditionTimeoutException e) {
      verdict.add("not back in step after " + what + ": " + servers.describe());
      return false;
    }
  }

  private void awaitGoingOn(List<ShardAvailabilityProbe> pulses, String what) {
    for (int shard = 0; shard < pulses.size(); shard++) {
      ShardAvailabilityProbe pulse = pulses.get(shard);
      long before = pulse.count() + 1; // One acknowledgement may have been in flight already.
      try {
        Awaitility.await().atMost(BACK_IN_STEP).until(() -> pulse.count() > before);
      } catch (ConditionTimeoutException e) {
        verdict.add("shard " + shard + " takes nothing after " + what);
      }
    }
  }

  private void report(MixedLoad load, VisibleLog live) {
    List<Long> silent = silencesMs.stream().sorted().toList();
    long p99 = share(silent, 0.99);
    long gap = share(gapsMs.stream().sorted().toList(), 1);
    if (p99 > limits.silence().toMillis()) {
      verdict.add("shards were silent for " + p99 + " ms (p99)");
    }
    if (gap > limits.gap().toMillis()) {
      verdict.add("a shard had no broker for " + gap + " ms");
    }
    System.out.printf(
        "machine campaign: %s; failed: %d sends, %d reads; %d messages visible; silence of shards:"
            + " median %d ms, p99 %d ms, longest %d ms; longest without a broker %d ms; %d"
            + " violations; seed %d%n",
        ledger.summary(),
        load.failures(),
        verdict.failedReads(),
        live.copies().size(),
        share(silent, 0.5),
        p99,
        share(silent, 1),
        gap,
        verdict.violations().size(),
        seed);
    verdict.violations().forEach(System.out::println);
  }

  /** Returns the quantile of the sorted values. */
  private static long share(List<Long> sorted, double share) {
    return sorted.isEmpty() ? 0 : sorted.get((int) Math.ceil(sorted.size() * share) - 1);
  }
}
