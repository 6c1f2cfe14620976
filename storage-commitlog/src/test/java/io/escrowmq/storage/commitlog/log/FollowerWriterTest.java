package io.escrowmq.storage.commitlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FollowerWriterTest {

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource
  void takesALargeWriteOnlyIfDirectIoIsNotSet(DirectIoMode mode) throws IOException {
    SegmentOptions options = new SegmentOptions(0, 0, mode, 1 << 20);
    try (LogSegments segments =
            LogSegments.open(
                new FaultyDisk(1), directory, LogKind.REPLICATED, options, new StallLog(() -> 0));
        FollowerWriter writer = new FollowerWriter()) {
      segments.add(segments.create(0, 2 << 20, 0, _ -> SegmentFactory.Pace.URGENT));
      ByteBuffer frames = ByteBuffer.allocate(1 << 20);

      writer.writeIfLarge(segments.first(), frames, segments.first().firstFrame());

      assertThat(frames.hasRemaining()).isEqualTo(mode != DirectIoMode.LARGE_REPLICA_WRITES);
    }
  }
}
