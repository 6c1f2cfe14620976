package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.TaskRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Keys enter the changelog, outgrow it and age out of it, while instances with different memory
 * limits take over.
 */
final class StateChangelogTest {
  private static final Format<String> TEXT = Format.text();
  private static final Duration GRACE = Duration.ofSeconds(2);
  private static final long[] MEMORY_BYTES = {0, 16 << 10, 256 << 10, 64 << 20};

  private final MemoryCluster cluster = new MemoryCluster(1, "in");
  private final List<String> expected = new ArrayList<>();
  private final Map<String, Long> counts = new HashMap<>();

  /** Numbers the events of each key. Only keys that begin with "k" keep their count. */
  private static Topology numbering() {
    Topology topology = Topology.of("numbering");
    Processor<String, String, Long, String> processor =
        (key, value, context) -> {
          long count = Objects.requireNonNullElse(context.state(), 0L) + 1;
          context.state(key.startsWith("k") ? count : null);
          context.emit(key + " " + count + " " + context.time().toEpochMilli());
        };
    topology.stream("in", TEXT)
        .keyBy("by-key", it -> it, TEXT)
        .inOrder(GRACE)
        .process("numbers", Format.longs(), processor, TEXT)
        .to("out");
    ((TopologyGraph) topology).storeHints().changelogStores().add("numbers");
    return topology;
  }

  private void send(String key) {
    cluster.broker(0).append("in", expected.size(), "", ++cluster.nowMs, TEXT.encode(key));
    expected.add(
        key
            + " "
            + (key.startsWith("k") ? counts.merge(key, 1L, Long::sum) : 1)
            + " "
            + cluster.nowMs);
  }

  private void assertExactAfterAnHour() {
    cluster.nowMs += Duration.ofHours(1).toMillis();
    cluster.settle();
    assertThat(cluster.texts("out").stream().sorted().toList())
        .isEqualTo(expected.stream().sorted().toList());
    assertThat(cluster.tasks().stream().map(TaskRow::size).reduce(StateSize.NONE, StateSize::plus))
        .isEqualTo(cluster.broker(0).size());
  }

  static LongStream seeds() {
    return LongStream.range(0, Boolean.getBoolean("escrowmq.campaign") ? 300 : 6);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void resultsAreExactAcrossFailures(long seed) {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L);
    FaultyBrokerConnection.Faults faults = new FaultyBrokerConnection.Faults(random);
    cluster.network = broker -> new FaultyBrokerConnection(broker, faults);
    Topology topology = numbering();
    for (int round = 0; round < 40; round++) {
      if (round % 8 == 0) {
        cluster.killAll();
        cluster.memoryBytes = MEMORY_BYTES[random.nextInt(MEMORY_BYTES.length)];
        cluster.start(topology, OnPoison.STOP);
      }
      int keys = 1 << random.nextInt(13);
      for (int i = random.nextInt(500); i > 0; i--) {
        send((random.nextBoolean() ? "k" : "t") + random.nextInt(keys));
      }
      cluster.runWithRandomFailures(topology, faults, random);
    }
    cluster.settle(faults);
    assertExactAfterAnHour();
  }

  @Test
  void shortLivedKeysNeedFewRowsAndNoReadsSoonAfterARestart() {
    List<Commit.Change> written = new ArrayList<>();
    List<ReadState.Range> read = new ArrayList<>();
    cluster.network =
        broker ->
            new FaultyBrokerConnection(broker, FaultyBrokerConnection.Faults.none()) {
              @Override
              public CompletionStage<Commit.Verdict> commit(Commit request) {
                request.tasks().forEach(it -> written.addAll(it.changes()));
                return broker.commit(request);
              }

              @Override
              public CompletionStage<ReadState.Answer> state(ReadState request) {
                read.addAll(request.ranges());
                return broker.state(request);
              }
            };
    cluster.memoryBytes = 64 << 20;
    for (int round = 0; round < 20; round++) {
      if (round < 2) {
        cluster.killAll();
        cluster.start(numbering(), OnPoison.STOP);
      }
      IntStream.range(0, 1_000).forEach(it -> send("t" + expected.size()));
      cluster.settle();
    }
    assertExactAfterAnHour();
    assertThat(written.size()).isLessThan(expected.size() / 10);
    assertThat(read.size()).isLessThan(expected.size() / 4);
    assertThat(cluster.broker(0).size()).isEqualTo(StateSize.NONE);
  }

  @Test
  void smallCommitsAreMergedAndSurviveRestarts() {
    cluster.memoryBytes = 64 << 20;
    Random random = new Random(1);
    for (int commit = 0; commit < 600; commit++) {
      if (commit % 170 == 0) {
        cluster.killAll();
        cluster.start(numbering(), OnPoison.STOP);
      }
      random.ints(10, 0, 1_000).forEach(key -> send((key % 4 == 0 ? "t" : "k") + key));
      IntStream.range(0, 3).forEach(it -> cluster.workers().forEach(cluster::step));
    }
    assertThat(cluster.broker(0).size().rows())
        .as("the segments of four partitions")
        .isBetween(4L * 100, 4L * 128);
    assertExactAfterAnHour();
  }

  @Test
  void anIdleInstanceWithoutMemoryMovesAllKeysToRows() {
    cluster.memoryBytes = 64 << 20;
    cluster.start(numbering(), OnPoison.STOP);
    IntStream.range(0, 9_000).forEach(it -> send("k" + it));
    assertExactAfterAnHour();
    assertThat(cluster.broker(0).size().rows()).isLessThan(500);
    cluster.killAll();
    cluster.memoryBytes = 0;
    cluster.start(numbering(), OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.broker(0).size().rows()).isEqualTo(9_000);
    IntStream.range(0, 9_000).forEach(it -> send("k" + it));
    assertExactAfterAnHour();
  }
}
