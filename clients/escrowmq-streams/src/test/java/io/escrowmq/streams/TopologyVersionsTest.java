package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** State signatures, versions, start positions and the deletion of removed stores. */
final class TopologyVersionsTest {
  private static final Format<String> TEXT = Format.text();

  private static Topology counting(String signature, String... stores) {
    Topology topology = Topology.of("counts");
    Keyed<String, String> keyed = topology.stream("in", TEXT).keyBy("by-word", it -> it, TEXT);
    for (String store : stores) {
      topology.stateSignature(store, signature);
      keyed.count(store).to(store);
    }
    return topology;
  }

  @Test
  void anotherSignatureIsRejected() {
    TestStreams streams = TestStreams.of(counting("words", "a"));
    assertThatThrownBy(() -> streams.upgrade(counting("stems", "a")))
        .hasMessageContainingAll("words", "stems");
  }

  @Test
  void aSignatureWithoutAStoreIsRejected() {
    Topology topology = counting("words", "a");
    topology.stateSignature("typo", "words");
    assertThatThrownBy(() -> TestStreams.of(topology)).hasMessageContaining("typo");
  }

  @Test
  void onlyTheRemovedStoreIsDeleted() {
    TestStreams streams =
        TestStreams.of(
            counting("words", "a", "ab"), Instant.EPOCH, it -> it.deleteRemovedState(true));
    streams.send("in", "x");
    streams.upgrade(counting("words", "ab"));
    streams.upgrade(counting("words", "a", "ab"));
    streams.send("in", "x");
    assertThat(streams.read("a", TEXT)).containsExactly("1", "1");
    assertThat(streams.read("ab", TEXT)).containsExactly("1", "2");
  }

  @Test
  void anInstanceOfAnEarlierVersionReleasesItsTasks() {
    MemoryCluster cluster = new MemoryCluster(1, "in");
    StreamsInstance earlier = cluster.start(counting("words", "a"), OnPoison.STOP);
    cluster.settle();
    Topology next = counting("words", "a");
    next.version("2");
    StreamsInstance later = cluster.start(next, OnPoison.STOP);
    cluster.settle();
    assertThat(earlier.tasks()).isEmpty();
    assertThat(later.tasks()).hasSameSizeAs(cluster.tasks());
  }

  @Test
  void aStreamCanBeExemptFromTheStartTime() {
    MemoryCluster cluster = new MemoryCluster(1, "events", "rates");
    Topology topology = Topology.of("copy");
    for (String topic : List.of("events", "rates")) {
      cluster.broker(0).append(topic, 0, "", 0, TEXT.encode(topic));
      topology.stream(topic, TEXT).to("out");
    }
    topology.readFromOldest("rates");
    cluster.settings = Streams.Builder::startFromNow;
    cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(cluster.texts("out")).containsExactly("rates");
  }
}
