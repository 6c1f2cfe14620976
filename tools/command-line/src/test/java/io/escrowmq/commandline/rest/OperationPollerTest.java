package io.escrowmq.commandline.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.LongNode;

final class OperationPollerTest {

  private Duration elapsed = Duration.ZERO;

  private final TimeSource time =
      new TimeSource() {
        @Override
        public long nowMs() {
          return elapsed.toMillis();
        }

        @Override
        public long nanos() {
          return elapsed.toNanos();
        }

        @Override
        public boolean sleep(Duration duration) {
          elapsed = elapsed.plus(duration);
          return true;
        }
      };

  /** Returns the shards that remain of 24, given their number after each pause of a drain. */
  private int drain(LongUnaryOperator shardsAfterPauses) {
    return OperationPoller.until(
            it -> it.asInt() == 0,
            JsonNode::asInt,
            LongNode.valueOf(24),
            () -> LongNode.valueOf(shardsAfterPauses.applyAsLong(elapsed.toSeconds() / 35)),
            time)
        .asInt();
  }

  @Test
  void anOperationThatProgressesOutlastsTheTimeout() {
    assertThat(drain(pauses -> 24 - pauses)).isZero();
    assertThat(elapsed).isEqualTo(Duration.ofMinutes(14));
  }

  @Test
  void workThatReturnsIsNoProgress() {
    assertThat(drain(pauses -> 24 - pauses % 2)).isPositive();
    assertThat(elapsed).isEqualTo(Duration.ofSeconds(35).plusMinutes(5));
  }
}
