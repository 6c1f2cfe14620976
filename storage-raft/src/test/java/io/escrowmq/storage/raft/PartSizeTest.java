package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that the parts of a transfer stay small enough for the request timeout of 10 s. */
final class PartSizeTest {
  private final PeerDataClient.PartSize size = new PeerDataClient.PartSize();

  /** Returns how long the slowest of twenty parts took. */
  private Duration fetchAt(long bytesPerSecond) {
    Duration longest = Duration.ZERO;
    for (int part = 0; part < 20; part++) {
      Duration took = Duration.ofMillis(5 + 1_000L * size.bytes() / bytesPerSecond);
      longest = Collections.max(List.of(longest, took));
      size.onReceived(size.bytes(), took);
    }
    return longest;
  }

  @ParameterizedTest
  @ValueSource(longs = {20_000, 100_000, 400_000})
  void onALinkTooSlowForTheLargestPartEachArrivesInTime(long bytesPerSecond) {
    assertThat(fetchAt(bytesPerSecond)).isLessThan(Duration.ofSeconds(4));
  }

  @Test
  void onAQuickOnePartsAreLargestAndShrinkWhenItSlowsDown() {
    fetchAt(100_000_000);
    assertThat(size.bytes()).isEqualTo(4 << 20);
    fetchAt(500_000);
    assertThat(size.bytes()).isBetween(400_000, 500_000);
  }
}
