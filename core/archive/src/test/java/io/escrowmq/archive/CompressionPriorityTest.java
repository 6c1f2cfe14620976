package io.escrowmq.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.archive.format.PlainBlock;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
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

  @Test
  void onlyARoundWithoutDueUploadsLowersThePriority() {
    try (ArchiveFixture archive = new ArchiveFixture()) {
      CompressionPriority actual = maintenance(archive).context().monitor().compressionPriority;
      archive.append(ArchiveFixture.ORDERS, 1);
      archive.time.advance(ArchiveFixture.MAX_WAIT);

      assertThat(archive.storage.runRound(_ -> ArchiveTopicPolicy.DEFAULT)).isTrue();
      assertThat(actual.isLow()).isFalse();

      assertThat(archive.storage.runRound(_ -> ArchiveTopicPolicy.DEFAULT)).isFalse();
      assertThat(actual.isLow()).isTrue();
    }
  }

  @Test
  void anEnginesQueryForEarlyDeletionRaisesThePriority() {
    try (ArchiveFixture archive = new ArchiveFixture()) {
      ArchivedMaintenance maintenance = maintenance(archive);
      CompressionPriority actual = maintenance.context().monitor().compressionPriority;
      actual.onCaughtUp();

      var _ =
          new ArchiveQueueReaders(maintenance.context(), maintenance.worker(), archive)
              .readUntil(Set.of(ArchiveFixture.ORDERS));

      assertThat(actual.isLow()).isFalse();
    }
  }

  @Test
  void compressionReachesItsYieldPoint() {
    try (ArchiveFixture archive = new ArchiveFixture()) {
      AtomicInteger yields = new AtomicInteger();

      var _ =
          new PlainBlock(archive.append(ArchiveFixture.ORDERS, 1))
              .compress(yields::incrementAndGet);

      assertThat(yields).hasValue(1);
    }
  }

  private static ArchivedMaintenance maintenance(ArchiveFixture archive) {
    return (ArchivedMaintenance) archive.storage.maintenance();
  }
}
