package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.internal.MemoryBroker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random topologies on one to three brokers, while instances start, die and hang, and requests are
 * delayed, duplicated and lost. The results must equal those of a direct computation, and no event
 * may be late. Each topology runs live, again after a reset, and as a backlog with other numbers of
 * brokers, queues and instances. It then does the same with late events, where the reference is one
 * instance that processes each message on its arrival.
 */
final class RandomTopologyTest {
  private static final List<String> TOPICS = List.of("one", "two");

  @Test
  void someAgreeWithAPlainComputation() {
    // Replays triple the time, so only the campaign replays every topology.
    LongStream.range(0, 12).forEach(seed -> run(seed, seed % 6 == 0, seed % 6 == 1));
  }

  @Test
  void whatATimerCausesWaitsForTheTableToo() {
    run(315, true, false);
  }

  @Test
  void anInstanceThatHasLostAPartitionDoesNotWorkOnItsSuccessorsState() {
    run(535, true, false);
  }

  @Test
  void aQueueWithoutEventsIsIdleFromTheFirstEventOnAnyBroker() {
    run(43, false, true);
  }

  @Test
  @Tag("campaign")
  void twoThousandDo() {
    long first = Long.getLong("escrowmq.seed", new Random().nextInt());
    System.out.println("random topologies from seed " + first);
    LongStream.range(first, first + Integer.getInteger("escrowmq.rounds", 2_000))
        .forEach(seed -> {
          try {
            run(seed, true, true);
          } catch (AssertionError e) {
            throw new AssertionError("seed " + seed, e);
          }
        });
  }

  private static void run(long seed, boolean replays, boolean lateEvents) {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L);
    MemoryCluster cluster = new MemoryCluster(1 + random.nextInt(3), "one", "two", "rows");
    FaultyBrokerConnection.Faults faults = new FaultyBrokerConnection.Faults(random);
    cluster.network = broker -> new FaultyBrokerConnection(broker, faults);
    cluster.memoryBytes = random.nextBoolean() ? 0 : 1 << 20;
    List<Input> messages = new ArrayList<>();
    Map<String, Long> rows = fillTable(cluster.nowMs, random, messages);
    messages.forEach(it -> it.sendTo(cluster, random));
    Map<String, List<RandomTopology.Event>> inputs = new LinkedHashMap<>();
    TOPICS.forEach(it -> inputs.put(it, new ArrayList<>()));
    List<Input> sends = new ArrayList<>();
    long nowMs = cluster.nowMs + 1;
    for (int i = random.nextInt(60); i > 0; i--) {
      // Some pauses are long enough for queues to be idle. Events are up to 5 s older than their
      // arrival.
      nowMs += 1_000L * (random.nextInt(10) == 0 ? random.nextInt(70) : random.nextInt(3));
      String topic = TOPICS.get(random.nextInt(2));
      RandomTopology.Event event =
          new RandomTopology.Event(
              "k" + random.nextInt(5), random.nextInt(20), nowMs - 1_000L * random.nextInt(6));
      inputs.get(topic).add(event);
      Input message = new Input(topic, "", nowMs, RandomTopology.EVENTS.encode(event));
      messages.add(message);
      sends.add(message);
    }
    RandomTopology drawn = new RandomTopology(random, inputs, rows);
    if (seed % 4 < 2) {
      TopologyGraph graph = (TopologyGraph) drawn.topology;
      graph
          .compatibility()
          .steps()
          .forEach(step -> graph.storeHints().changelogStores().add(step.name()));
    }
    cluster.start(drawn.topology, OnPoison.STOP);
    for (Input input : sends) {
      input.sendTo(cluster, random);
      cluster.runWithRandomFailures(drawn.topology, faults, random);
    }
    cluster.settle(faults);
    String run =
        "seed " + seed + "\n" + drawn.topology.describe().replaceAll("(?s)flowchart.*", "");
    finish("live, " + run, cluster, drawn);
    if (replays) {
      replay(run, cluster, drawn, messages, random);
    }
    if (lateEvents) {
      new LateEventComparison(drawn, random).compare(run);
    }
  }

  private static void replay(
      String run,
      MemoryCluster cluster,
      RandomTopology drawn,
      List<Input> messages,
      Random random) {
    cluster.reset();
    cluster.replay(drawn.topology, 1 + random.nextInt(3), random);
    finish("after a reset, " + run, cluster, drawn);

    MemoryCluster other =
        new MemoryCluster(
            1 + random.nextInt(2), 1 + random.nextInt(5), List.of("one", "two", "rows"));
    messages.forEach(it -> it.sendTo(other, random));
    other.replay(drawn.topology, 1 + random.nextInt(2), random);
    finish("as a backlog, " + run, other, drawn);
  }

  /** A message, and the time of its arrival. */
  @SuppressWarnings("ArrayRecordComponent")
  private record Input(String topic, String key, long arrivesMs, byte[] body) {
    /** The rows of the table arrive in one millisecond, so each key keeps to one queue. */
    void sendTo(MemoryCluster cluster, Random random) {
      int place = key.isEmpty() ? random.nextInt(60) : key.hashCode();
      cluster.nowMs = arrivesMs;
      cluster.broker(place % cluster.brokers.size()).append(topic, place / 3, key, 0, body);
    }
  }

  /** Adds more table messages than the first batch of a task runner processes. */
  private static Map<String, Long> fillTable(long nowMs, Random random, List<Input> messages) {
    Map<String, Long> rows = new HashMap<>();
    for (int i = random.nextInt(200); i > 0; i--) {
      String key = "k" + random.nextInt(7);
      Long value = random.nextInt(4) == 0 ? null : (Long) (long) random.nextInt(50);
      rows.compute(key, (same, old) -> value);
      messages.add(
          new Input(
              "rows", key, nowMs - 1, value == null ? new byte[0] : Format.longs().encode(value)));
    }
    return rows;
  }

  private static void finish(String run, MemoryCluster cluster, RandomTopology drawn) {
    cluster.nowMs += Duration.ofHours(1).toMillis();
    cluster.settle();
    compare(run, cluster, drawn);
  }

  private static void compare(String run, MemoryCluster cluster, RandomTopology drawn) {
    assertThat(cluster.stops()).as(run).isEmpty();
    assertThat(cluster.instances.values().stream().flatMap(it -> it.lastError().stream()))
        .as(run)
        .isEmpty();
    assertThat(cluster.tasks().stream().mapToLong(it -> it.counts().late()).sum())
        .as("late events, " + run)
        .isZero();
    drawn.streams.forEach((topic, flow) ->
        assertThat(flow.results(cluster, topic))
            .as(topic + ", " + run)
            .isEqualTo(flow.shown(flow.expected())));
    drawn.tables.forEach((topic, expected) ->
        assertThat(cluster.lastValues(topic)).as(topic + ", " + run).isEqualTo(expected));
    for (MemoryBroker broker : cluster.brokers) {
      assertThat(broker.tasks().stream().map(TaskRow::size).reduce(StateSize.NONE, StateSize::plus))
          .as("the size of state, " + run)
          .isEqualTo(broker.size());
      // Only the seven keys of the table and of each count may remain; windows, joins and timers
      // must have deleted all their state.
      assertThat(broker.size().rows())
          .as("rows that are left, " + run)
          .isLessThanOrEqualTo(drawn.maxRows());
    }
  }
}
