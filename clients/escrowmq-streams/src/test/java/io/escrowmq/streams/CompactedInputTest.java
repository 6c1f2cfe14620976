package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.streams.runtime.StreamsInstance;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Applications read topics whose offsets have gaps. */
final class CompactedInputTest {
  private static final Format<String> TEXT = Format.text();

  private final MemoryCluster cluster = new MemoryCluster(1, 1, List.of("in"));
  private final Topology topology = Topology.of("app");

  private void send(String key, String properties, String body) {
    cluster
        .broker(0)
        .append(
            "in",
            0,
            new ReadEvents.Event(cluster.nowMs++, 0, 0, key, "", TEXT.encode(body), 0, properties));
  }

  @Test
  void eachRemainingMessageIsProcessedOnceAcrossCrashes() {
    topology.stream("in", TEXT).to("out");
    Random random = new Random(1);
    List<String> expected = new ArrayList<>();
    for (int round = 0; round < 5; round++) {
      Map<Integer, Integer> newest = new HashMap<>();
      for (int offset = 100 * round; offset < 100 * (round + 1); offset++) {
        int key = random.nextInt(20);
        newest.put(key, offset);
        send("k" + key, "", "" + offset);
      }
      newest.values().stream().sorted().forEach(it -> expected.add("" + it));
      cluster.broker(0).compact("in");
      cluster.replay(topology, 2, random);
      cluster.killAll();
    }
    assertThat(cluster.texts("out")).isEqualTo(expected);
  }

  @Test
  void aTableTakesKeysAndTombstonesFromProperties() {
    topology.table("in", TEXT, TEXT).to("out");
    send("", "KEYS\u0001tea\u0002", "1");
    send("", "KEYS\u0001tea\u0002", "2");
    send("milk", "KEYS\u0001other\u0002", "3");
    send("rum", "", "4");
    cluster.broker(0).compact("in");
    send("", "KEYS\u0001rum\u0002TOMBSTONE\u0001true\u0002", "-");
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.lastValues("out")).isEqualTo(Map.of("tea", "2", "milk", "3"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void committedResultsOfAPartlyProcessedMessageCountOnlyForThatMessage(boolean superseded) {
    topology.stream("in", TEXT).flatMap(it -> Collections.nCopies(2_500, it), TEXT).to("out");
    send("k", "", "a");
    send("k", "", "b");
    cluster.broker(0).compact("in");
    StreamsInstance.Worker worker = cluster.start(topology, OnPoison.STOP).workers().get(0);
    for (int step = 0; step < 20 && cluster.texts("out").isEmpty(); step++) {
      cluster.step(worker);
    }
    assertThat(cluster.texts("out")).hasSizeBetween(1, 1_900);
    cluster.killAll();
    if (superseded) {
      send("k", "", "c");
      cluster.broker(0).compact("in");
    }
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(Collections.frequency(cluster.texts("out"), superseded ? "c" : "b"))
        .isEqualTo(2_500);
  }
}
