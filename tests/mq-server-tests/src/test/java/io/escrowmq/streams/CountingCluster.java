package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Real brokers and the instances of an application that counts keys, on the test's thread. */
final class CountingCluster implements AutoCloseable {
  static final String APPLICATION = "counter";
  static final int KEYS = 8;

  private static final int PARTITIONS = 4;
  private static final Format<String> TEXT = Format.text();
  private static final long WINDOW_MS = 1_000;

  /** How the application counts. */
  enum Counting {
    /** In any order. */
    TOTALS,
    /** In arrival order, with watermarks. */
    WINDOWS
  }

  final ManualTimeSource time = new ManualTimeSource();
  final List<RestorableShard> shards = new ArrayList<>();

  private final Counting counting;
  private final List<StreamsInstance> instances = new ArrayList<>();
  private final List<RestorableShard.Connection> connections = new ArrayList<>();
  private int started;

  CountingCluster(Counting counting) {
    this.counting = counting;
    addShard();
    addShard();
  }

  RestorableShard shard(int number) {
    return shards.get(number);
  }

  RestorableShard addShard() {
    shards.add(new RestorableShard("shard-" + shards.size(), time));
    instances.forEach(StreamsInstance::connectNewBrokers);
    return shards.getLast();
  }

  private Topology topology() {
    Topology topology = Topology.of(APPLICATION);
    Keyed<String, String> keyed =
        topology.stream("in", TEXT).keyBy("by-key", it -> it.split(" ", 2)[0], TEXT);
    switch (counting) {
      case TOTALS ->
          keyed.count("counts").changes((key, count) -> key + "=" + count, TEXT).to("out");
      case WINDOWS ->
          keyed
              .window(Windows.tumbling(Duration.ofMillis(WINDOW_MS)).grace(Duration.ZERO))
              .whenClosed()
              .count("counts")
              .changes(
                  (it, count) -> it.key() + " " + it.start().toEpochMilli() + "=" + count, TEXT)
              .to("out");
    }
    return topology;
  }

  void start() {
    String member = "member-" + ++started;
    Map<RestorableShard, StreamRequests> known = new HashMap<>();
    StreamsInstance instance =
        new StreamsInstance(
            ((TopologyGraph) topology()).compile(OnPoison.STOP),
            Streams.connect("unused:1")
                .idleAfter(Duration.ofSeconds(1))
                .settings(member, PARTITIONS, () -> Instant.ofEpochMilli(time.nowMs())),
            () ->
                shards.stream()
                    .map(shard -> known.computeIfAbsent(shard, _ -> connect(shard, member)))
                    .toList(),
            time::steadyMs);
    instance.connectNewBrokers();
    instances.add(instance);
  }

  private StreamRequests connect(RestorableShard shard, String member) {
    connections.add(shard.connect(member));
    return connections.getLast();
  }

  void stop() {
    instances.clear();
    connections.forEach(RestorableShard.Connection::close);
    connections.clear();
  }

  void send(RestorableShard shard, int queue, int key) {
    time.advanceMs(1);
    shard.send(queue, "k" + key + " " + time.nowMs() / WINDOW_MS * WINDOW_MS);
  }

  /** Sends each key a number of times. */
  void sendKeys(RestorableShard shard, int times) {
    for (int i = 0; i < times * KEYS; i++) {
      send(shard, i % RestorableShard.QUEUES, i % KEYS);
    }
  }

  List<StreamsInstance.Worker> workers() {
    return instances.stream().flatMap(it -> it.workers().stream()).toList();
  }

  /** Runs all task runners until the windows have closed. */
  void settle() {
    settle(_ -> true);
  }

  void settleOnly(RestorableShard shard) {
    settle(it -> it.broker().equals(shard.name()));
  }

  private void settle(Predicate<StreamsInstance.Worker> running) {
    int rounds = 0;
    for (int idleRounds = 0; idleRounds < 12; idleRounds++) {
      time.advanceMs(400);
      workers().forEach(StreamsInstance.Worker::renewLease);
      for (StreamsInstance.Worker worker : workers()) {
        idleRounds = running.test(worker) && worker.step() ? -1 : idleRounds;
      }
      assertThat(++rounds).as("rounds without an end").isLessThan(1_000);
    }
  }

  /** Returns the application's latest result for each key or window. */
  Map<String, Long> counts() {
    Map<String, Long> counts = new TreeMap<>();
    for (String result : bodies("out")) {
      String[] parts = result.split("=", 2);
      counts.put(parts[0], Long.parseLong(parts[1]));
    }
    return counts;
  }

  /** Counts the inputs that the shards have. */
  Map<String, Long> recount() {
    Map<String, Long> counts = new TreeMap<>();
    for (String input : bodies("in")) {
      counts.merge(counting == Counting.TOTALS ? input.split(" ", 2)[0] : input, 1L, Long::sum);
    }
    return counts;
  }

  private List<String> bodies(String topic) {
    return shards.stream().flatMap(it -> it.bodies(topic).stream()).toList();
  }

  List<TaskRow.Stop> stops() {
    return shards.stream()
        .flatMap(it -> it.tasks().stream())
        .flatMap(it -> it.stop().stream())
        .toList();
  }

  void resume(boolean skip) {
    shards.forEach(it -> it.broker().operations().streamAdmin().resume(APPLICATION, "", skip));
  }

  void reset() {
    stop();
    shards.forEach(it -> it.broker().operations().streamAdmin().reset(APPLICATION));
  }

  @Override
  public void close() {
    shards.forEach(RestorableShard::close);
  }
}
