package io.escrowmq.benchmarks.speed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadBackVerifierTest {

  private final ReadBackVerifier readBack =
      new ReadBackVerifier(new TopicSpec("t", 100, TopicSpec.Goal.THROUGHPUT, true), 10);

  @Test
  void acceptsExactlyTheAcknowledgedMessages() {
    readBack.received(4, 400);
    readBack.received(6, 600);

    assertThat(readBack.hasEnded()).isTrue();
    readBack.verify("the server", 10);
  }

  @ParameterizedTest
  @CsvSource({"9, 900, 10", "11, 1100, 10", "10, 999, 10", "10, 1000, 11"})
  void rejectsMissingRepeatedAndTruncatedMessages(int received, long bytes, long stored) {
    readBack.received(received, bytes);

    assertThatThrownBy(() -> readBack.verify("the server", stored))
        .hasMessageContaining("the server acknowledged 10 messages")
        .hasMessageContaining("stored " + stored)
        .hasMessageContaining("received " + received);
  }
}
