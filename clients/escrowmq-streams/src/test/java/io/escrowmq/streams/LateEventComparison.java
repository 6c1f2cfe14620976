package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Runs a random topology in several ways on an input with late events, pauses, and rows that change
 * between the events. With a watermark per queue, the runs have the same six queues on different
 * numbers of brokers; with a watermark per topic, they have any number of queues.
 */
final class LateEventComparison {
  private static final List<String> TOPICS = List.of("one", "two", "rows");
  private static final int QUEUES = 6;

  private final RandomTopology drawn;
  private final Random random;
  private final boolean perTopic;
  private final boolean followsClock;
  private final List<Input> inputs = new ArrayList<>();

  @SuppressWarnings("ArrayRecordComponent")
  private record Input(String topic, int queue, String key, long pauseMs, byte[] body) {}

  LateEventComparison(RandomTopology drawn, Random random) {
    this.drawn = drawn;
    this.random = random;
    this.perTopic = random.nextBoolean();
    this.followsClock = random.nextInt(4) > 0;
    long nowMs = MemoryCluster.START_MS;
    for (int i = 0; i < 40; i++) {
      long pauseMs = 1L + random.nextInt(random.nextInt(6) == 0 ? 70_000 : 5_000);
      nowMs += pauseMs;
      inputs.add(input(nowMs, pauseMs));
    }
  }

  private Input input(long nowMs, long pauseMs) {
    String topic = TOPICS.get(random.nextInt(TOPICS.size()));
    String key = "k" + random.nextInt(5);
    long number = random.nextInt(20);
    if (topic.equals("rows")) {
      byte[] row = number < 4 ? new byte[0] : Format.longs().encode(number);
      return new Input(topic, random.nextInt(QUEUES), key, pauseMs, row);
    }
    long timeMs = nowMs - random.nextInt(random.nextBoolean() ? 90_000 : 5_000);
    byte[] event = RandomTopology.EVENTS.encode(new RandomTopology.Event(key, number, timeMs));
    return new Input(topic, random.nextInt(QUEUES), "", pauseMs, event);
  }

  void compare(String run) {
    MemoryCluster first = cluster(1);
    first.start(drawn.topology, OnPoison.STOP);
    for (Input input : inputs) {
      send(first, input);
      IntStream.range(0, 3).forEach(it -> first.step(first.workers().get(0)));
    }
    Map<String, Object> expected = results(first);

    MemoryCluster live = cluster(1 + random.nextInt(3));
    FaultyBrokerConnection.Faults faults = new FaultyBrokerConnection.Faults(random);
    live.network = broker -> new FaultyBrokerConnection(broker, faults);
    IntStream.rangeClosed(0, random.nextInt(2))
        .forEach(it -> live.start(drawn.topology, OnPoison.STOP));
    for (Input input : inputs) {
      send(live, input);
      live.runWithRandomFailures(drawn.topology, faults, random);
    }
    live.settle(faults);
    assertEqual(results(live), expected, "late events, live, " + run);

    live.reset();
    live.replay(drawn.topology, 1 + random.nextInt(3), random);
    assertEqual(results(live), expected, "late events, after a reset, " + run);

    MemoryCluster backlog = cluster(1 + random.nextInt(2));
    inputs.forEach(it -> send(backlog, it));
    backlog.replay(drawn.topology, 1 + random.nextInt(2), random);
    assertEqual(results(backlog), expected, "late events, as a backlog, " + run);
  }

  private static void assertEqual(
      Map<String, Object> actual, Map<String, Object> expected, String run) {
    expected.forEach(
        (name, value) -> assertThat(actual.get(name)).as(name + ", " + run).isEqualTo(value));
  }

  private MemoryCluster cluster(int brokers) {
    MemoryCluster cluster =
        new MemoryCluster(brokers, perTopic ? 1 + random.nextInt(5) : QUEUES / brokers, TOPICS);
    cluster.settings = it -> it.watermarkPerTopic(perTopic).followClock(followsClock);
    cluster.memoryBytes = random.nextBoolean() ? 0 : 1 << 20;
    return cluster;
  }

  private void send(MemoryCluster cluster, Input input) {
    int brokers = cluster.brokers.size();
    int place = perTopic ? random.nextInt(60) : input.queue();
    cluster.nowMs += input.pauseMs();
    cluster
        .broker(place % brokers)
        .append(input.topic(), place / brokers, input.key(), cluster.nowMs, input.body());
  }

  private Map<String, Object> results(MemoryCluster cluster) {
    cluster.nowMs += Duration.ofHours(1).toMillis();
    cluster.settle();
    assertThat(cluster.stops()).isEmpty();
    Map<String, Object> results = new TreeMap<>();
    results.put("late", cluster.tasks().stream().mapToLong(it -> it.counts().late()).sum());
    drawn.streams.forEach((topic, flow) -> results.put(topic, flow.results(cluster, topic)));
    drawn.tables.keySet().forEach(topic -> results.put(topic, cluster.lastValues(topic)));
    return results;
  }
}
