package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.internal.MemoryBroker;
import io.escrowmq.streams.runtime.InstanceSettings;
import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * In-memory brokers and the stream instances that use them. The test's thread drives all of them.
 */
final class MemoryCluster {
  static final long START_MS = 1_000_000;

  private static final int PARTITIONS = 4;
  private static final int QUEUES = 2;

  final List<MemoryBroker> brokers = new ArrayList<>();
  final Map<String, StreamsInstance> instances = new LinkedHashMap<>();

  /** Wraps each instance's connection to a broker, for example to inject faults. */
  UnaryOperator<StreamRequests> network = it -> it;

  long memoryBytes = 1 << 20;
  long nowMs = START_MS;

  /** How far the clocks of instances are behind that of brokers. */
  long behindMs;

  long steadyMs;
  private int started;

  /**
   * The number of consecutive iterations without work after which processing counts as complete.
   * Progress passes only one repartition step per iteration, and causes no commit.
   */
  private int requiredIdleSteps = 12;

  /** Changes the settings of the instances that start afterwards. */
  UnaryOperator<Streams.Builder> settings = it -> it;

  MemoryCluster(int brokerCount, String... topics) {
    this(brokerCount, QUEUES, List.of(topics));
  }

  MemoryCluster(int brokerCount, int queues, List<String> topics) {
    for (int i = 0; i < brokerCount; i++) {
      brokers.add(new MemoryBroker("broker-" + i, () -> Instant.ofEpochMilli(nowMs)));
      for (String topic : topics) {
        broker(i).createTopic(topic, queues);
      }
    }
  }

  MemoryBroker broker(int number) {
    return brokers.get(number);
  }

  StreamsInstance start(Topology topology, OnPoison poison) {
    String member = "member-" + ++started;
    Map<MemoryBroker, StreamRequests> known = new HashMap<>();
    Supplier<List<StreamRequests>> connections =
        () -> brokers.stream().map(it -> known.computeIfAbsent(it, network)).toList();
    InstanceSettings own =
        settings
            .apply(Streams.connect("test:1"))
            .onPoison(poison)
            .memory(memoryBytes)
            .settings(member, PARTITIONS, () -> Instant.ofEpochMilli(nowMs - behindMs));
    StreamsInstance instance =
        new StreamsInstance(
            ((TopologyGraph) topology).compile(poison), own, connections, () -> steadyMs);
    instance.connectNewBrokers();
    requiredIdleSteps =
        Math.max(
            requiredIdleSteps,
            6 + ((TopologyGraph) topology).compile(poison).plan().handOvers().size());
    instances.put(member, instance);
    return instance;
  }

  /**
   * Makes the brokers drop a member. The instance is not notified, and keeps running until it is
   * removed from {@link #instances}.
   */
  void lose(String member) {
    brokers.forEach(it -> it.disconnect(member));
  }

  void killAll() {
    instances.keySet().forEach(this::lose);
    instances.clear();
  }

  /** Stops all instances, and deletes everything but the inputs. */
  void reset() {
    killAll();
    brokers.forEach(MemoryBroker::reset);
  }

  /** Randomly starts, kills or disconnects an instance, and then runs a random amount of work. */
  void runWithRandomFailures(
      Topology topology, FaultyBrokerConnection.Faults faults, Random random) {
    List<String> members = List.copyOf(instances.keySet());
    String member = members.get(random.nextInt(members.size()));
    int what = random.nextInt(30);
    if (what <= 1) {
      lose(member); // as if its lease had expired unnoticed
    }
    if (what == 0) {
      instances.remove(member);
    }
    if (instances.isEmpty() || (what == 2 && members.size() < 3)) {
      start(topology, OnPoison.STOP);
    }
    List<StreamsInstance.Worker> workers = workers();
    for (int steps = random.nextInt(8 * workers.size()); steps > 0; steps--) {
      step(workers.get(random.nextInt(workers.size())));
      if (random.nextBoolean()) {
        faults.deliverOne();
      }
    }
  }

  /** Processes the inputs as a backlog on several instances, over a network that fails. */
  void replay(Topology topology, int instanceCount, Random random) {
    FaultyBrokerConnection.Faults faults = new FaultyBrokerConnection.Faults(random);
    network = broker -> new FaultyBrokerConnection(broker, faults);
    IntStream.range(0, instanceCount).forEach(it -> start(topology, OnPoison.STOP));
    IntStream.range(0, 10).forEach(it -> runWithRandomFailures(topology, faults, random));
    settle(faults);
  }

  List<StreamsInstance.Worker> workers() {
    return instances.values().stream().flatMap(it -> it.workers().stream()).toList();
  }

  boolean step(StreamsInstance.Worker worker) {
    steadyMs += 50;
    return worker.step();
  }

  /**
   * Advances the clock past the newest messages. With several brokers, a topology in arrival order
   * waits for this, because another broker could still store a message that precedes them.
   */
  void endMillisecond() {
    nowMs++;
  }

  /** Runs all task runners until none has any work left, even after its backoff has elapsed. */
  void settle() {
    int steps = 0;
    for (int idleSteps = 0; idleSteps < requiredIdleSteps; idleSteps++) {
      steadyMs += 1_000;
      for (StreamsInstance.Worker worker : workers()) {
        idleSteps = step(worker) ? -1 : idleSteps;
      }
      assertThat(++steps).as("steps without an end").isLessThan(100_000);
    }
  }

  /** Like {@link #settle()}, but also stops injecting faults and delivers all delayed requests. */
  void settle(FaultyBrokerConnection.Faults faults) {
    faults.enabled = false;
    do {
      settle();
    } while (IntStream.iterate(0, it -> faults.deliverOne(), it -> it + 1).count() > 0);
  }

  List<Commit.Output> results(String topic) {
    return brokers.stream().flatMap(it -> it.results(topic).stream()).toList();
  }

  List<String> texts(String topic) {
    return results(topic).stream().map(it -> Format.text().decode(it.body())).toList();
  }

  /** Returns the last value of each ordering key in a topic, without the deleted keys. */
  Map<String, String> lastValues(String topic) {
    Map<String, String> last = new HashMap<>();
    for (Commit.Output output : results(topic)) {
      last.compute(
          output.key(),
          (key, old) -> output.body().length == 0 ? null : Format.text().decode(output.body()));
    }
    return last;
  }

  List<TaskRow> tasks() {
    return brokers.stream().flatMap(it -> it.tasks().stream()).toList();
  }

  List<TaskRow.Stop> stops() {
    return tasks().stream().flatMap(it -> it.stop().stream()).toList();
  }
}
