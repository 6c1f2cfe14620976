package io.escrowmq.streams.runtime.responses;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.ReadEvents;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FetchBufferTest {
  @Test
  void gapsOfAnyLengthMoveOffsetsButNotCounts() {
    var event = new ReadEvents.Event(0, 0, 0, "", "", new byte[1]);
    PackedEvents two = PackedEvents.of(List.of(event, event));
    FetchBuffer buffer = new FetchBuffer(7);
    buffer.add(new ReadEvents.Page(0, 0, two, List.of(new ReadEvents.Gap(1, 5_000_000_000L))));
    buffer.add(new ReadEvents.Page(0, 0, two));
    assertThat(buffer.offsetOf(0)).isEqualTo(7);
    buffer.dropFirst(1);
    assertThat(buffer.count()).isEqualTo(3);
    assertThat(buffer.offsetOf(0)).isEqualTo(5_000_000_008L);
    assertThat(buffer.offsetOf(2)).isEqualTo(5_000_000_010L).isEqualTo(buffer.end() - 1);
    buffer.dropFirst(3);
    assertThat(buffer.sizeBytes()).isZero();
  }
}
