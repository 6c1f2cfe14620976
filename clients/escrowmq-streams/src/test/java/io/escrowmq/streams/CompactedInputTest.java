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

  private final Lab lab = new Lab(1, 1, List.of("in"));
  private final Topology topology = Topology.of("app");

  private void send(String key, String properties, String body) {
    lab.broker(0)
        .append(
            "in",
            0,
            new ReadEvents.Event(lab.nowMs++, 0, 0, key, "", TEXT.encode(body), 0, properties));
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
      lab.broker(0).compact("in");
      lab.replay(topology, 2, random);
      lab.killAll();
    }
    assertThat(lab.texts("out")).isEqualTo(expected);
  }

  @Test
  void aTableTakesKeysAndTombstonesFromProperties() {
    topology.table("in", TEXT, TEXT).to("out");
    send("", "KEYS\u0001tea\u0002", "1");
    send("", "KEYS\u0001tea\u0002", "2");
    send("milk", "KEYS\u0001other\u0002", "3");
    send("rum", "", "4");
    lab.broker(0).compact("in");
    send("", "KEYS\u0001rum\u0002TOMBSTONE\u0001true\u0002", "-");
    lab.start(topology, OnPoison.STOP);
    lab.settle();
    assertThat(lab.lastValues("out")).isEqualTo(Map.of("tea", "2", "milk", "3"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void committedResultsOfAPartlyProcessedMessageCountOnlyForThatMessage(boolean superseded) {
    topology.stream("in", TEXT).flatMap(it -> Collections.nCopies(2_500, it), TEXT).to("out");
    send("k", "", "a");
    send("k", "", "b");
    lab.broker(0).compact("in");
    StreamsInstance.Worker worker = lab.start(topology, OnPoison.STOP).workers().get(0);
    for (int step = 0; step < 20 && lab.texts("out").isEmpty(); step++) {
      lab.step(worker);
    }
    assertThat(lab.texts("out")).hasSizeBetween(1, 1_900);
    lab.killAll();
    if (superseded) {
      send("k", "", "c");
      lab.broker(0).compact("in");
    }
    lab.start(topology, OnPoison.STOP);
    lab.settle();
    assertThat(Collections.frequency(lab.texts("out"), superseded ? "c" : "b")).isEqualTo(2_500);
  }
}
