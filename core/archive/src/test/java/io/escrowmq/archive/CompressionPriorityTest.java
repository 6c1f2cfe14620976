package io.escrowmq.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import org.junit.jupiter.api.Test;

final class CompressionPriorityTest {
  private final ManualTimeSource time = new ManualTimeSource();

  private final CompressionPriority priority = new CompressionPriority(time);

  @Test
  void isLowOnlyDuringABurst() {
    priority.onCaughtUp();
    assertThat(priority.isLow()).isTrue();
    time.advance(CompressionPriority.MAX_BURST_DURATION);
    assertThat(priority.isLow()).isFalse();
  }

  @Test
  void aNearlyFullDiskRaisesThePriorityForALimitedTime() {
    priority.onDiskNearlyFull();
    time.advance(CompressionPriority.DISK_PRESSURE_DURATION.dividedBy(2));
    priority.onCaughtUp();
    assertThat(priority.isLow()).isFalse();
    time.advance(CompressionPriority.DISK_PRESSURE_DURATION);
    priority.onCaughtUp();
    assertThat(priority.isLow()).isTrue();
  }
}
