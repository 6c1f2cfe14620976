package io.escrowmq.protocol.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** A long poll ends early enough for the response to arrive before the client's deadline. */
final class StreamingCallsTest {

  @Test
  void theWaitLeavesTheRequestTimeoutButAtMostTwoSeconds() {
    assertThat(StreamingCalls.waitMs(30_000, 500)).isEqualTo(29_500);
    assertThat(StreamingCalls.waitMs(30_000, 20_000)).isEqualTo(28_000);
  }

  @Test
  void aShortDeadlineIsSplitInHalf() {
    assertThat(StreamingCalls.waitMs(3_000, 2_000)).isEqualTo(1_500);
  }
}
