package io.escrowmq.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class CompressionPriorityTest {
  private final ManualTimeSource time = new ManualTimeSource();
  private final AtomicBoolean behind = new AtomicBoolean();
  private final CompressionPriority priority = new CompressionPriority(time, behind::get);

  @Test
  void isLowUnlessTheArchiveIsBehind() {
    assertThat(priority.isLow()).isTrue();
    behind.set(true);
    assertThat(priority.isLow()).isFalse();
  }

  @Test
  void aNearlyFullDiskRaisesThePriorityForALimitedTime() {
    priority.onDiskNearlyFull();
    time.advance(CompressionPriority.DISK_PRESSURE_DURATION.dividedBy(2));
    assertThat(priority.isLow()).isFalse();
    time.advance(CompressionPriority.DISK_PRESSURE_DURATION);
    assertThat(priority.isLow()).isTrue();
  }
}
