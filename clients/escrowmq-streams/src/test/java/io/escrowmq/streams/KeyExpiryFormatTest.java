package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.streams.internal.StoreHints;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The stored slot of a key's expiry: its group, the timer's time, and the expiry's lead. */
final class KeyExpiryFormatTest {
  private static final Format<String> TEXT = Format.text();

  @ParameterizedTest
  @CsvSource({
    "false, 00 80000000000f4621 8000000000000000",
    "true, 00 80000000000f4628 8000000000000007"
  })
  void anOldEventHasALeadOnlyIfItsTimerCountsFromArrival(boolean fromArrival, String slot) {
    Topology topology = Topology.of("format");
    if (fromArrival) {
      StoreHints.of(topology).arrivalExpiryStores().add("counts");
    }
    topology.stream("in", TEXT)
        .timestamps(it -> Instant.ofEpochMilli(MemoryCluster.START_MS - 7))
        .keyBy("by-key", it -> it, TEXT)
        .count("counts")
        .expireAfter(Duration.ofSeconds(1));
    MemoryCluster cluster = new MemoryCluster(1, "in");
    cluster.start(topology, OnPoison.STOP);
    cluster.broker(0).append("in", 0, "", cluster.nowMs, TEXT.encode("k"));
    cluster.settle();

    ReadState all =
        new ReadState(
            "format",
            "",
            List.of(),
            List.of(new ReadState.Range(new byte[0], new byte[0], ReadState.MAX_ROWS)));
    assertThat(cluster.broker(0).state(all).toCompletableFuture().join().pages().get(0).rows())
        .extracting(
            it -> HexFormat.of().formatHex(it.key()) + "=" + HexFormat.of().formatHex(it.value()))
        .anyMatch(it -> it.endsWith(slot.replace(" ", "") + "="));
  }
}
