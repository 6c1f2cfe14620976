package io.escrowmq.openmessaging.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class UncommittedLimiterTest {

  private final UncommittedLimiter limiter = new UncommittedLimiter(1);

  @Test
  void aMessageThatWasAdmittedAfterTheTimeoutDoesNotRaiseTheLimit() throws InterruptedException {
    assertThat(limiter.admit("slow", 0)).isTrue();
    assertThat(limiter.admit("late", 0)).isFalse();
    limiter.release("slow");
    limiter.release("late");

    assertThat(limiter.admit("first", 0)).isTrue();
    assertThat(limiter.admit("second", 0)).isFalse();
  }

  @Test
  void aMessageThatIsNeverCommittedDoesNotOccupyTheLimitPermanently() throws InterruptedException {
    assertThat(limiter.admit("forgotten", 0)).isTrue();
    assertThat(limiter.admit("late", 0)).isFalse();
    limiter.release("late");

    assertThat(limiter.admit("next", 0)).isTrue();
  }
}
