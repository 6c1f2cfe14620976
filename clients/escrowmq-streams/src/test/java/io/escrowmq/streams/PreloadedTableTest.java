package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.streams.internal.StoreHints;
import io.escrowmq.streams.internal.TableJoinHooks.ContextFunction;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A backlog of events is older than the table that it joins, while instances start and fail. */
final class PreloadedTableTest {

  private static final Format<String> TEXT = Format.text();
  private static final int KEYS = 300;

  private static Topology lookup() {
    Topology topology = Topology.of("lookup");
    Table<String, String> cards =
        topology.table("cards", it -> it.substring(0, it.indexOf('=')), TEXT, TEXT);
    Stream<String> joined =
        topology.stream("payments", TEXT)
            .keyBy("by-card", it -> it, TEXT)
            .leftJoin(cards, (card, row) -> String.valueOf(row), TEXT);
    joined.to("joined");
    joined
        .keyBy("by-row", it -> it, TEXT)
        .window(Windows.tumbling(Duration.ofSeconds(1)).grace(Duration.ofSeconds(1)))
        .whenClosed()
        .count("counts")
        .changes((window, count) -> window.key(), TEXT)
        .to("windowed");
    StoreHints.of(topology).preloadedTables().add("cards");
    return topology;
  }

  private static void sendAll(MemoryCluster cluster, String topic, String suffix) {
    for (int key = 0; key < KEYS; key++) {
      cluster
          .broker(key % cluster.brokers.size())
          .append(topic, key / 2, "k" + key, ++cluster.nowMs, TEXT.encode("k" + key + suffix));
    }
    cluster.endMillisecond();
  }

  static IntStream seeds() {
    return IntStream.range(0, Boolean.getBoolean("escrowmq.campaign") ? 600 : 4);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void onlyTheRowsFromBeforeTheFirstStartApplyToEarlierEvents(int seed) {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L);
    MemoryCluster cluster = new MemoryCluster(1 + seed % 2, "payments", "cards");
    sendAll(cluster, "payments", "");
    sendAll(cluster, "cards", "=replaced");
    sendAll(cluster, "cards", "=loaded");
    cluster.replay(lookup(), 1 + seed % 3, random);

    cluster.killAll();
    sendAll(cluster, "cards", "=before");
    sendAll(cluster, "payments", "");
    sendAll(cluster, "cards", "=after");
    cluster.replay(lookup(), 1 + seed % 3, random);
    cluster.nowMs += Duration.ofHours(1).toMillis();
    cluster.settle();

    List<String> expected =
        IntStream.range(0, 2 * KEYS)
            .mapToObj(it -> "k" + it / 2 + (it % 2 == 0 ? "=loaded" : "=before"))
            .toList();
    assertThat(cluster.texts("joined")).containsExactlyInAnyOrderElementsOf(expected);
    assertThat(cluster.texts("windowed")).containsExactlyInAnyOrderElementsOf(expected);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void anAddedStoreGetsTheRetainedRowsAndAnOldStoreGetsNoRowTwice(int seed) {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L);
    MemoryCluster cluster = new MemoryCluster(1 + seed % 2, "payments", "cards");
    sendAll(cluster, "cards", "=expired");
    cluster.replay(histories("old"), 1, random);
    cluster.brokers.forEach(it -> it.deleteMessages("cards"));
    sendAll(cluster, "cards", "=retained");
    cluster.settle();
    cluster.killAll();

    sendAll(cluster, "payments", "");
    cluster.replay(histories("old", "new"), 1 + seed % 3, random);

    assertThat(cluster.texts("old")).hasSize(KEYS).containsOnly("=expired=retained");
    assertThat(cluster.texts("new")).hasSize(KEYS).containsOnly("=retained");
    assertThat(cluster.tasks())
        .filteredOn(it -> it.name().topic().equals("cards"))
        .allSatisfy(it -> {
          long end = it.progress().position("");
          assertThat(it.counts().events()).isEqualTo(end);
          assertThat(it.progress().positions().entrySet())
              .map(entry -> entry.toString().replaceFirst("/.*=", "="))
              .contains("(load)=1", "(reload)=" + end, "(received)old=" + end, "(received)new=0");
        });
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void rowsThatARemovedTableLeftInItsQueuesDoNotOverwriteNewerRows(int seed) {
    MemoryCluster cluster = new MemoryCluster(2, "payments", "cards");
    cluster.settings = it -> it.deleteRemovedState(true);
    Topology lookup = lookup();
    StoreHints.of(lookup).tableLoads().add("table-cards", "cards", 0);
    cluster.start(lookup, OnPoison.STOP);
    cluster.settle();
    sendAll(cluster, "cards", "=old");
    IntStream.range(0, seed % 12).forEach(it -> cluster.step(cluster.workers().get(0)));
    cluster.killAll();
    sendAll(cluster, "cards", "=new");
    cluster.replay(histories("other"), 1, new Random(seed));
    cluster.killAll();

    sendAll(cluster, "payments", "");
    cluster.replay(lookup, 1, new Random(seed));

    assertThat(cluster.texts("joined")).hasSize(KEYS).allMatch(it -> it.endsWith("=new"));
  }

  /** Each store answers a payment with all rows that the store has received for the card. */
  private static Topology histories(String... stores) {
    Topology topology = Topology.of("lookup");
    Stream<String> cards = topology.stream("cards", TEXT);
    Stream<String> payments = topology.stream("payments", TEXT);
    for (String store : stores) {
      StoreHints.of(topology).tableLoads().add(store, "cards", 0);
      cards
          .flatMap(
              new ContextFunction<String, List<String>>(
                  (row, message) -> message.isKnownTo(store) ? List.of() : List.of(row)),
              TEXT)
          .merge(payments)
          .keyBy(store + "-key", it -> it.split("=", -1)[0], TEXT)
          .<String, String>process(
              store,
              TEXT,
              (key, value, context) -> {
                String rows = Objects.toString(context.state(), "");
                if (value.equals(key)) {
                  context.emit(rows);
                } else {
                  context.state(rows + value.substring(key.length()));
                }
              },
              TEXT)
          .to(store);
    }
    return topology;
  }
}
