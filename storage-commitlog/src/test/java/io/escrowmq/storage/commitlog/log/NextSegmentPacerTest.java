package io.escrowmq.storage.commitlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The next segment is zero-filled only while the log's syncs are small. */
class NextSegmentPacerTest {

  private static final int CAPACITY = 2 << 20;

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"1024, false", "16384, false", "65536, true"})
  void largeSyncsSkipTheZeros(int bytesPerSync, boolean skipsZeros) throws IOException {
    FaultyDisk disk = new FaultyDisk(1);
    DiskPressure pressure =
        new DiskPressure(disk, directory, new DiskPressure.Limits(101, 101, 101), null);
    try (LogSegments segments =
            LogSegments.open(
                disk,
                directory,
                LogKind.SINGLE,
                new SegmentOptions(0, 0, DirectIoMode.OFF, 0),
                new StallLog(() -> 0));
        SegmentPreallocator preallocator =
            new SegmentPreallocator(segments, new ManualTimeSource(), pressure, () -> {})) {
      LogSegment active = preallocator.createNow(0, CAPACITY);
      segments.add(active);
      NextSegmentPacer pacer = new NextSegmentPacer(segments, preallocator, CAPACITY);
      for (long end = active.firstFrame(); end < CAPACITY / 4; end += bytesPerSync) {
        pacer.filled(active, end);
        active.force();
      }
      assertThat(pacer.hasLargeSyncs()).isEqualTo(skipsZeros);
    }
  }
}
