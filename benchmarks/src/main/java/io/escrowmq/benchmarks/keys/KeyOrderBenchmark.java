package io.escrowmq.benchmarks.keys;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.KafkaModule;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.benchmarks.keys.shared.KeyedBroker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Runs {@code ./mq bench keys}. {@code benchmarks/README.md} describes the method. */
public final class KeyOrderBenchmark {
  public static final String USAGE =
      """
      options of keys:
        --side NAMES         kafka, parallel-consumer, escrowmq, escrowmq-pop, failing (1 % of the keys fail), and
                             blocked (many messages wait behind further keys, which fail)
        --keys N             number of keys, and of the further keys of blocked (default 10000)
        --waiting N          blocked: number of waiting messages (default 1000000)
        --concurrency N      parallel calls of each side except kafka, which has 8 consumers (default 128)
        --seconds N          measured time of each turn (default 5); --turns N: their number (default 3)
      """;

  private static final String KAFKA = "kafka";
  private static final String PARALLEL = "parallel-consumer";
  private static final String ESCROWMQ = "escrowmq";
  private static final String FAILING = "failing";
  private static final String BLOCKED = "blocked";
  private static final List<String> PEERS = List.of(KAFKA, PARALLEL);
  private static final List<String> SIDES =
      List.of(KAFKA, PARALLEL, ESCROWMQ, EscrowKeyedBroker.POP_SIDE, FAILING, BLOCKED);
  private static final List<Target> TARGETS =
      List.of(
          new Target(ESCROWMQ, KAFKA, 5),
          new Target(ESCROWMQ, PARALLEL, 1),
          new Target(FAILING, ESCROWMQ, 0.9),
          new Target(BLOCKED, ESCROWMQ, 0.9));

  private static final String TOPIC = "keys";
  private static final int SEND_BATCH_SIZE = 5_000;
  private static final Duration RAMP_UP = Duration.ofSeconds(1);
  private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

  private final BenchmarkSetup setup;
  private final List<String> sides;
  private final int keys;
  private final int concurrency;
  private final Duration length;
  private final Map<String, KeyedBroker> brokers = new HashMap<>();
  private final Map<String, List<Turn>> turns = new HashMap<>();

  /** The lowest accepted ratio of a side's rate to its baseline's. */
  private record Target(String side, String baseline, double ratio) {}

  private record Turn(double perSecond, double startSeconds) {}

  /**
   * Reads the options.
   *
   * @throws IllegalArgumentException if an option is invalid
   */
  public KeyOrderBenchmark(BenchmarkSetup setup) {
    this.setup = setup;
    this.sides = BenchmarkSetup.chosen(setup.options(), "side", SIDES);
    this.keys = setup.number("keys", 10_000);
    this.concurrency = setup.number("concurrency", 128);
    this.length = Duration.ofSeconds(setup.number("seconds", 5));
    if (keys < 1 || concurrency < 1 || !length.isPositive() || setup.number("turns", 3) < 1) {
      throw new IllegalArgumentException(
          "--keys, --concurrency, --seconds and --turns take 1 or more");
    }
  }

  /** Fails if a key's messages were processed out of order. */
  public void run() throws Exception {
    // Each failed call would log a warning.
    System.getProperties().putIfAbsent("escrowmq.bench.log", "ERROR");
    KafkaModule.configureLogging(setup.directory());
    Path folder = Files.createDirectories(setup.folder("keys"));
    try (KeyedBroker own = new EscrowKeyedBroker(folder.resolve(ESCROWMQ), ServerFlags.broker());
        KeyedBroker peer = startPeer(folder)) {
      sides.forEach(it -> brokers.put(it, PEERS.contains(it) ? Objects.requireNonNull(peer) : own));
      for (KeyedBroker broker : sides.stream().map(this::brokerOf).distinct().toList()) {
        setup.print("%s%n", broker.description());
        fill(broker, TOPIC, 0);
      }
      if (sides.contains(BLOCKED)) {
        fill(own, BLOCKED, setup.number("waiting", 1_000_000));
      }
      for (int turn = 0; turn <= setup.number("turns", 3); turn++) {
        for (String side : sides) {
          Turn result = measure(side, side + "-" + turn, turn == 0 ? length.dividedBy(2) : length);
          if (turn > 0) {
            turns.computeIfAbsent(side, _ -> new ArrayList<>()).add(result);
          }
        }
      }
    } finally {
      StorageLoad.deleteDirectory(folder);
    }
    print();
  }

  private @Nullable KeyedBroker startPeer(Path folder) throws Exception {
    return Collections.disjoint(sides, PEERS)
        ? null
        : KafkaModule.load(KeyedBroker.Provider.class).start(folder, ServerFlags.broker());
  }

  private KeyedBroker brokerOf(String side) {
    return Objects.requireNonNull(brokers.get(side));
  }

  /** Sends the messages of the further keys, and then more than any turn can process. */
  private void fill(KeyedBroker broker, String topic, int waiting) throws Exception {
    long calls = length.plus(RAMP_UP.multipliedBy(3)).dividedBy(KeyWorkload.CALL_TIME);
    long total = waiting + calls * Math.max(concurrency, KeyedBroker.QUEUES);
    SplittableRandom random = new SplittableRandom(1);
    int[] sequences = new int[2 * keys];
    List<KeyedBroker.KeyedMessage> batch = new ArrayList<>();
    broker.createTopic(topic);
    for (int index = 0; index < total; index++) {
      int key = index < waiting ? keys + index % keys : random.nextInt(keys);
      batch.add(KeyWorkload.message(key, sequences[key]++));
      if (batch.size() == SEND_BATCH_SIZE || index == total - 1) {
        broker.send(topic, batch);
        batch.clear();
      }
    }
  }

  private Turn measure(String side, String group, Duration duration) throws Exception {
    KeyWorkload workload =
        new KeyWorkload(2 * keys, key -> key >= keys || (side.equals(FAILING) && key % 100 == 0));
    String topic = side.equals(BLOCKED) ? BLOCKED : TOPIC;
    long launchNanos = System.nanoTime();
    Turn turn;
    try (AutoCloseable _ = brokerOf(side).consume(side, topic, group, concurrency, workload)) {
      if (!workload.awaitFirstEffect(START_TIMEOUT)) {
        throw new IllegalStateException(side + " has processed nothing in " + START_TIMEOUT);
      }
      double startSeconds = secondsSince(launchNanos);
      Thread.sleep(RAMP_UP);
      long startNanos = System.nanoTime();
      long before = workload.effects();
      Thread.sleep(duration);
      turn = new Turn((workload.effects() - before) / secondsSince(startNanos), startSeconds);
    }
    if (workload.violation().isPresent()) {
      throw new IllegalStateException(side + " is out of order: " + workload.violation().get());
    }
    return turn;
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  private void print() {
    setup.print(
        "%n%,d keys on %d queues, calls of %d ms, concurrency %d; every key was in order%n%-20s %12s %20s%n",
        keys,
        KeyedBroker.QUEUES,
        KeyWorkload.CALL_TIME.toMillis(),
        concurrency,
        "",
        "messages/s",
        "first success after");
    for (String side : sides) {
      setup.print(
          "  %-18s %,12.0f %18.1f s%n",
          side,
          RoundResults.median(turnsOf(side).stream().map(Turn::perSecond).toList()),
          RoundResults.median(turnsOf(side).stream().map(Turn::startSeconds).toList()));
    }
    TARGETS.stream()
        .filter(it -> sides.contains(it.side()) && sides.contains(it.baseline()))
        .forEach(this::print);
  }

  private void print(Target target) {
    List<Turn> own = turnsOf(target.side());
    List<Turn> baseline = turnsOf(target.baseline());
    double ratio =
        RoundResults.median(
            IntStream.range(0, own.size())
                .mapToObj(it -> own.get(it).perSecond() / baseline.get(it).perSecond())
                .toList());
    setup.print(
        "ratio %.3f: %s to %s; the target of %.1f is %s%n",
        ratio,
        target.side(),
        target.baseline(),
        target.ratio(),
        ratio >= target.ratio() ? "met" : "missed");
  }

  private List<Turn> turnsOf(String side) {
    return Objects.requireNonNull(turns.get(side));
  }
}
