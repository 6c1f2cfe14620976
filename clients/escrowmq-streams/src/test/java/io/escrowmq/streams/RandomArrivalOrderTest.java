package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random topologies whose results depend on the order of events, with tables that change and lose
 * rows between the events, late events and timers. Each key has the same sequence of results as
 * when one instance processes each message on its arrival.
 */
final class RandomArrivalOrderTest {
  private static final Format<String> TEXT = Format.text();
  private static final List<String> TOPICS = List.of("one", "two", "rows", "more-rows");

  private final Topology topology = Topology.of("order");
  private final List<Stream<String>> streams = new ArrayList<>();
  private final List<Table<String, String>> tables = new ArrayList<>();
  private final List<String> outputs = new ArrayList<>();
  private Random random;
  private int names;

  private record Input(String topic, String key, String body, long pauseMs, long ageMs) {}

  @Test
  void someDoNotDependOnHowTheyAreRun() {
    // With the last seed, the final input has a result, and arrives while another shard is idle.
    LongStream.of(0, 1, 2, 3, -590_014_092).forEach(seed -> new RandomArrivalOrderTest().run(seed));
  }

  @Test
  void anEventWaitsUntilAnIdleShardCanStoreNoEarlierRow() {
    topology.stream("one", TEXT)
        .keyBy("by-text", it -> it, TEXT)
        .leftJoin(topology.table("rows", TEXT, TEXT), (event, row) -> event + " " + row, TEXT)
        .to("out");
    MemoryCluster cluster = cluster(3, 1);
    cluster.start(topology, OnPoison.STOP);
    cluster.broker(0).append("one", 0, "", cluster.nowMs, TEXT.encode("a"));
    cluster.settle();
    cluster.broker(1).append("rows", 0, "a", cluster.nowMs, TEXT.encode("Ann"));
    cluster.settle();
    assertThat(cluster.texts("out")).isEmpty();

    cluster.endMillisecond();
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("a Ann");
  }

  @Test
  @Tag("campaign")
  void twoThousandDoNot() {
    long first = Long.getLong("escrowmq.seed", new Random().nextInt());
    System.out.println("random orders from seed " + first);
    LongStream.range(first, first + Integer.getInteger("escrowmq.rounds", 2_000))
        .forEach(seed -> new RandomArrivalOrderTest().run(seed));
  }

  private void run(long seed) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    draw();
    List<Input> inputs = IntStream.range(0, 40).mapToObj(it -> input()).toList();
    String run = ", seed " + seed + "\n" + topology.describe().replaceAll("(?s)flowchart.*", "");

    MemoryCluster first = cluster(1, 1);
    StreamsInstance.Worker worker = first.start(topology, OnPoison.STOP).workers().get(0);
    for (Input input : inputs) {
      send(first, input);
      IntStream.range(0, 3).forEach(it -> first.step(worker));
    }
    first.endMillisecond();
    first.settle();
    Map<String, List<String>> expected = results(first);

    MemoryCluster live = cluster(1 + random.nextInt(3), 1 + random.nextInt(4));
    FaultyBrokerConnection.Faults faults = new FaultyBrokerConnection.Faults(random);
    live.network = broker -> new FaultyBrokerConnection(broker, faults);
    live.memoryBytes = random.nextBoolean() ? 0 : 1 << 20;
    IntStream.rangeClosed(0, random.nextInt(2)).forEach(it -> live.start(topology, OnPoison.STOP));
    for (Input input : inputs) {
      send(live, input);
      live.runWithRandomFailures(topology, faults, random);
    }
    live.endMillisecond();
    live.settle(faults);
    assertThat(results(live)).as("live" + run).isEqualTo(expected);

    live.reset();
    live.replay(topology, 1 + random.nextInt(3), random);
    assertThat(results(live)).as("after a reset" + run).isEqualTo(expected);

    MemoryCluster backlog = cluster(1, 2 + random.nextInt(5));
    inputs.forEach(it -> send(backlog, it));
    backlog.endMillisecond();
    backlog.start(topology, OnPoison.STOP);
    backlog.settle();
    assertThat(results(backlog)).as("as a backlog" + run).isEqualTo(expected);
  }

  private static MemoryCluster cluster(int brokers, int queues) {
    MemoryCluster cluster = new MemoryCluster(brokers, queues, TOPICS);
    cluster.settings = it -> it.watermarkPerTopic(true);
    return cluster;
  }

  private Input input() {
    String topic = TOPICS.get(random.nextInt(TOPICS.size()));
    boolean isRow = topic.endsWith("rows");
    return new Input(
        topic,
        isRow ? "k" + random.nextInt(3) : "",
        isRow && random.nextInt(4) == 0 ? "" : "" + random.nextInt(1_000),
        1 + random.nextInt(random.nextInt(8) == 0 ? 50_000 : 4_000),
        random.nextInt(random.nextInt(4) == 0 ? 30_000 : 2_000));
  }

  /** Even the messages of one row go to any queue, as after a change of the number of queues. */
  private void send(MemoryCluster cluster, Input input) {
    cluster.nowMs += input.pauseMs();
    cluster
        .broker(random.nextInt(cluster.brokers.size()))
        .append(
            input.topic(),
            random.nextInt(60),
            input.key(),
            cluster.nowMs - input.ageMs(),
            TEXT.encode(input.body()));
  }

  private Map<String, List<String>> results(MemoryCluster cluster) {
    assertThat(cluster.stops()).isEmpty();
    Map<String, List<String>> byKey = new TreeMap<>();
    for (String topic : outputs) {
      cluster
          .results(topic)
          .forEach(it ->
              byKey
                  .computeIfAbsent(topic + "/" + it.key(), key -> new ArrayList<>())
                  .add(TEXT.decode(it.body())));
    }
    return byKey;
  }

  private void draw() {
    streams.add(topology.stream("one", TEXT));
    streams.add(topology.stream("two", TEXT));
    tables.add(expiring(topology.table("rows", TEXT, TEXT)));
    tables.add(expiring(topology.table("more-rows", TEXT, TEXT)));
    for (int steps = 1 + random.nextInt(5); steps > 0; steps--) {
      switch (random.nextInt(10)) {
        case 0 ->
            streams.add(
                pick(streams).merge(pick(streams)).flatMap(it -> List.of(it, mix(it, "")), TEXT));
        case 1, 2 -> output(keyed().leftJoin(pick(tables), RandomArrivalOrderTest::mix, TEXT));
        case 3 -> output(expiring(keyed().reduce(name(), RandomArrivalOrderTest::mix)));
        case 6, 7 -> output(windows());
        case 8 -> output(keyed().process(name(), TEXT, new TimerMixer(), TEXT));
        case 4 ->
            output(
                tables.get(0).outerJoin(name(), tables.get(1), RandomArrivalOrderTest::mix, TEXT));
        case 5 ->
            output(
                tables
                    .get(0)
                    .leftJoin(
                        name(),
                        tables.get(1),
                        RandomArrivalOrderTest::keyOf,
                        RandomArrivalOrderTest::mix,
                        TEXT));
        default ->
            output(
                pick(tables)
                    .groupBy((key, value) -> keyOf(value), TEXT)
                    .aggregate(
                        name(),
                        "",
                        RandomArrivalOrderTest::mix,
                        (all, one) -> mix(one, all),
                        TEXT));
      }
    }
  }

  private Table<String, String> expiring(Table<String, String> table) {
    return random.nextInt(3) == 0 ? table.expireAfter(Duration.ofSeconds(15)) : table;
  }

  private Stream<String> windows() {
    Duration size = Duration.ofSeconds(8);
    Windows windows = random.nextBoolean() ? Windows.tumbling(size) : Windows.session(size);
    Windowed<String, String> windowed = keyed().window(windows.grace(Duration.ofSeconds(1)));
    return (random.nextBoolean() ? windowed : windowed.whenClosed())
        .aggregate(name(), "", RandomArrivalOrderTest::mix, TEXT)
        .changes((window, value) -> mix("" + window, value), TEXT);
  }

  /** Mixes events and timers into its state, so that each result shows their order. */
  private static final class TimerMixer implements Processor<String, String, String, String> {
    @Override
    public void event(String key, String event, Context<String, String> context) {
      context.state(mix(context.state(), event));
      context.emit(context.state());
      context.scheduleTimer(context.time().plusSeconds(Math.floorMod(event.hashCode(), 10)));
    }

    @Override
    public void timer(String key, Instant due, Context<String, String> context) {
      context.state(mix(context.state(), "" + due));
      context.emit(context.state());
    }
  }

  private Keyed<String, String> keyed() {
    return pick(streams).keyBy(name(), RandomArrivalOrderTest::keyOf, TEXT);
  }

  private void output(Table<String, String> table) {
    tables.add(table);
    output(table.changesAndDeletions((key, value) -> mix(key, value), TEXT));
  }

  private void output(Stream<String> stream) {
    outputs.add(name());
    stream.to(outputs.get(outputs.size() - 1));
    streams.add(stream);
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextBoolean() ? all.size() - 1 : random.nextInt(all.size()));
  }

  private String name() {
    return "step-" + ++names;
  }

  private static String keyOf(String value) {
    return "k" + Math.floorMod(value.hashCode(), 3);
  }

  /**
   * Combines two values with a function that is neither commutative nor associative, so that the
   * result shows the order.
   */
  private static String mix(String one, String other) {
    return "" + Math.floorMod((one + "," + other).hashCode(), 9_973);
  }
}
