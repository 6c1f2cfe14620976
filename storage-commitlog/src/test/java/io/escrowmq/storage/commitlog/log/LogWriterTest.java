package io.escrowmq.storage.commitlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which groups of frames the writer syncs. */
class LogWriterTest {

  private static final int FRAME_BYTES = 64;

  private final FaultyDisk disk = new FaultyDisk(1);
  private LogSegments segments;
  private DurableMark mark;
  private LogDevice device;
  private LogWriter writer;
  private long end;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    StallLog stalls = new StallLog(() -> 0);
    segments =
        LogSegments.open(
            disk, directory, LogKind.SINGLE, new SegmentOptions(0, 0, DirectIoMode.OFF, 0), stalls);
    segments.add(segments.create(0, 64 * 1024, 0, _ -> SegmentFactory.Pace.URGENT));
    end = segments.first().firstFrame();
    mark = new DurableMark(disk, directory.resolve("mark"), segments::storeId);
    device = new LogDevice(mark, end, stalls, () -> {});
    writer = new LogWriter(new FrameRingBuffer<>(1 << 20, "padding"), device, 1 << 20, () -> {});
  }

  @AfterEach
  void close() throws IOException {
    mark.close();
    segments.close();
  }

  /** Frames that are adjacent in the ring buffer are merged into one write. */
  @ParameterizedTest
  @ValueSource(ints = {FRAME_BYTES, 2 * FRAME_BYTES})
  void aGroupIsSyncedIfAnyOfItsFramesAsksForASync(int secondOffset) {
    submit(0, true);
    submit(secondOffset, false);

    writer.writeInline();

    assertThat(writer.durable()).isEqualTo(end);
  }

  @Test
  void closingSyncsTheUnsyncedFrames() {
    submit(0, false);
    writer.writeInline();
    assertThat(writer.durable()).isLessThan(end);

    writer.start();
    writer.close();

    assertThat(writer.durable()).isEqualTo(end);
  }

  @Test
  void noSyncSucceedsRightAfterTheSyncOfAnotherThreadHasFailed() {
    submit(0, false);
    writer.writeInline();
    disk.fail(FaultyDisk.Call.FORCE, 1, FaultyDisk.Repeat.ONCE);
    // The other thread has released the device, and has not handled the exception yet.
    assertThatThrownBy(device::forceWritten).isInstanceOf(IOException.class);

    submit(FRAME_BYTES, true);
    writer.writeInline();

    assertThat(writer.durable()).isEqualTo(segments.first().firstFrame());
  }

  private void submit(int ringOffset, boolean sync) {
    writer.submit(
        new LogWriter.WriteRequest(segments.first(), end, null, ringOffset, FRAME_BYTES, 0, sync));
    end += FRAME_BYTES;
  }
}
