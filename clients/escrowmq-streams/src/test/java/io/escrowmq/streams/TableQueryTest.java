package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The behavior that {@code docs/reference/streams-queries.md} describes. */
final class TableQueryTest {
  private static final Format<String> TEXT = Format.text();
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Topology topology = Topology.of("queries");
  private final Keyed<String, String> keyed =
      topology.stream("in", TEXT).keyBy("by-text", it -> it, TEXT);

  private static <K, V> List<K> allKeys(TableQuery<K, V> query, int limit) {
    TableQuery.Page<K, V> page = query.page(limit);
    List<K> keys = new ArrayList<>(page.rows().keySet());
    while (page.next().isPresent()) {
      assertThat(page.rows()).hasSize(limit);
      page = query.page(limit, page.next().orElseThrow());
      keys.addAll(page.rows().keySet());
    }
    return keys;
  }

  @Test
  void aNullKeyIsRejectedWithTheNameOfTheStore() {
    Topology own = Topology.of("null-keys");
    Keyed<String, String> keyed =
        own.stream("in", Format.text()).keyBy("k", it -> it, Format.text());
    Table<String, Long> counts = keyed.count("counts");
    Table<Window<String>, Long> hourly =
        keyed.window(Windows.tumbling(Duration.ofHours(1))).count("hourly");
    TestStreams streams = TestStreams.of(own);
    assertThatThrownBy(() -> streams.get(counts, null))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("the key to look up in counts is null");
    assertThatThrownBy(() -> streams.query(counts).prefix(null)).hasMessageContaining("is null");
    assertThatThrownBy(() -> streams.windows(hourly, null, streams.now(), streams.now()))
        .hasMessage("the key to look up in hourly is null");
  }

  @Test
  void pagesRangesAndPrefixesAreSortedAcrossPartitions() {
    Table<String, Long> counts = keyed.count("counts");
    TestStreams test = TestStreams.of(topology);
    List<String> keys = IntStream.range(0, 300).mapToObj(it -> "k" + it).sorted().toList();
    test.together(() -> keys.forEach(it -> test.send("in", it)));
    TableQuery<String, Long> query = test.query(counts);
    assertThat(allKeys(query, 7)).isEqualTo(keys);
    assertThat(allKeys(query.range("k298", "k31"), 2))
        .containsExactly("k298", "k299", "k3", "k30", "k31");
    assertThat(allKeys(query.range("k98x", null), 2)).containsExactly("k99");
    assertThat(allKeys(query.prefix("k29").range(null, "k291"), 3))
        .containsExactly("k29", "k290", "k291");
    assertThat(query.range("z", "a").page(1).rows()).isEmpty();
  }

  @Test
  void closedWindowsAreKeptForTheirRetentionAndPagedOneByOne() {
    Table<Window<String>, Long> counts =
        keyed.window(Windows.tumbling(MINUTE)).keepClosed(Duration.ofHours(1)).count("counts");
    TestStreams test = TestStreams.of(topology, Instant.EPOCH);
    for (int i = 0; i < 20; i++) {
      List.of("bb", "c").forEach(it -> test.send("in", it));
      test.advance(MINUTE);
    }
    test.crash();
    assertThat(
            test.windows(counts, "c", Instant.ofEpochSecond(60), Instant.ofEpochSecond(120))
                .keySet())
        .extracting(it -> it.start().getEpochSecond())
        .containsExactly(60L, 120L);
    assertThat(test.get(counts, new Window<>("c", Instant.EPOCH, Instant.ofEpochSecond(60))))
        .contains(1L);
    assertThat(allKeys(test.query(counts), 3)).hasSize(40).doesNotHaveDuplicates();
    test.advance(Duration.ofMinutes(50));
    assertThat(test.scan(counts, 100)).hasSize(22);
    test.advance(Duration.ofHours(1));
    assertThat(test.scan(counts, 100)).isEmpty();
  }

  @Test
  void theStateOfAProcessorCanOnlyBeQueried() {
    keyed.process(
        "seen",
        TEXT,
        (key, value, context) -> {
          context.state(key.equals("timer") ? null : "state of " + key);
          context.scheduleTimer(context.time().plus(MINUTE));
        },
        TEXT);
    TestStreams test = TestStreams.of(topology);
    List.of("a", "timer").forEach(it -> test.send("in", it));
    Table<String, String> states = topology.processorState("seen", TEXT, TEXT);
    assertThat(test.scan(states, 10)).containsExactly(entry("a", "state of a"));
    assertThatThrownBy(states::changes).hasMessageContaining("can only be queried");
    assertThatThrownBy(() -> topology.processorState("by-text", TEXT, TEXT))
        .hasMessageContaining("no processor");
    assertThatThrownBy(() -> test.get(topology.processorState("seen", TEXT, Format.longs()), "a"))
        .isInstanceOf(StreamsException.class)
        .hasMessageContaining("seen cannot be read");
  }

  @Test
  void aRangeOfNumbersAndADamagedCursorAreRefused() {
    Table<Long, String> numbered = topology.table("numbered", Format.longs(), TEXT);
    TableQuery<Long, String> query = TestStreams.of(topology).query(numbered);
    assertThatThrownBy(() -> query.range(9L, 10L)).hasMessageContaining("10 comes before 9");
    Random random = new Random(1);
    for (int i = 0; i < 200; i++) {
      String cursor = Long.toString(random.nextLong() >>> random.nextInt(64), 36) + "?";
      assertThatThrownBy(() -> query.page(1, cursor)).isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void aReaderTakesNoTasksAndChecksItsStores() {
    Table<String, Long> counts = keyed.count("counts");
    MemoryCluster cluster = new MemoryCluster(2, "in");
    Function<Topology, Streams> reader =
        it ->
            new ReadOnlyStreams(
                (TopologyGraph) it, () -> List.copyOf(cluster.brokers), () -> 0, () -> {});
    assertThatThrownBy(() -> reader.apply(topology).get(counts, "a"))
        .hasMessageContaining("has no state");
    StreamsInstance instance = cluster.start(topology, OnPoison.STOP);
    cluster.broker(1).append("in", 0, "", 0, TEXT.encode("a"));
    cluster.settle();
    int tasks = instance.tasks().size();
    assertThat(reader.apply(topology).get(counts, "a")).contains(1L);
    Topology other = Topology.of("queries");
    Table<String, Long> sums =
        other.stream("in", TEXT).keyBy("by-text", it -> it, TEXT).sum("counts", String::length);
    assertThatThrownBy(() -> reader.apply(other).get(sums, "a"))
        .hasMessageContaining("'count by by-text'");
    cluster.settle();
    assertThat(instance.tasks()).hasSize(tasks);
    assertThat(instance.lastError()).isEmpty();
  }
}
