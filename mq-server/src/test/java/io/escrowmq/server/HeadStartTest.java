package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class HeadStartTest {

  private final AtomicInteger pauses = new AtomicInteger();

  @Test
  void onASmallMachineTheFrameworkWaitsUntilTheShardsAreServed() {
    HeadStart.await(2, () -> pauses.get() == 7, pauses::incrementAndGet);
    assertThat(pauses).hasValue(7);
  }

  @Test
  void withoutAMajorityItGoesOnAfterAWhile() {
    HeadStart.await(1, () -> false, pauses::incrementAndGet);
    assertThat(pauses).hasValue(HeadStart.MOST_LOOKS);
  }

  @Test
  void withEnoughProcessorsNobodyWaits() {
    HeadStart.await(3, () -> false, pauses::incrementAndGet);
    assertThat(pauses).hasValue(0);
  }
}
