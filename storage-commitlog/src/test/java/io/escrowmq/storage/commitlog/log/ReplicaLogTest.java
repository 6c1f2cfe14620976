package io.escrowmq.storage.commitlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a replica writes replicated frames and segments at their assigned positions. */
class ReplicaLogTest {

  private static final long STORE_ID = 77;
  private static final long OWN_SEGMENT_BYTES = 64 * 1024;
  private static final long AGREED_SEGMENT_BYTES = 192 * 1024;
  private static final long MAX_UNSYNCED_BYTES = 50_000;
  private static final QueueId QUEUE = new QueueId("orders", 0);

  @TempDir Path directory;

  private final FaultyDisk disk = new FaultyDisk(1);
  private final List<AutoCloseable> opened = new ArrayList<>();
  private LogSegments segments;
  private SegmentPreallocator supply;
  private LogDevice device;
  private ReplicaLog log;

  @BeforeEach
  void open() throws IOException {
    segments = openSegments();
    DiskPressure pressure =
        new DiskPressure(disk, directory, new DiskPressure.Limits(101, 101, 101), null);
    supply = new SegmentPreallocator(segments, TimeSource.system(), pressure, () -> {});
    DurableMark mark = new DurableMark(disk, directory.resolve("mark"), segments::storeId);
    opened.addAll(List.of(segments, mark, supply));
    segments.add(supply.createNow(0, OWN_SEGMENT_BYTES));
    device = new LogDevice(mark, 0, new StallLog(() -> 0), () -> {});
    log = new ReplicaLog(segments, supply, device, OWN_SEGMENT_BYTES, MAX_UNSYNCED_BYTES);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : opened.reversed()) {
      resource.close();
    }
    opened.clear();
  }

  @Test
  void segmentsHaveTheSizeAndTheStoreThatWereAgreed() throws IOException {
    long first = log.begin(STORE_ID, 0, AGREED_SEGMENT_BYTES);
    assertThat(first).isEqualTo(segments.first().firstFrame());
    assertThat(segments.storeId()).isEqualTo(STORE_ID);
    assertThat(segments.last().end()).isEqualTo(AGREED_SEGMENT_BYTES);

    long end = log.write(frame(first, 1000), first, true);
    assertThat(log.end()).isEqualTo(end);
    assertThat(log.begin(STORE_ID, 0, AGREED_SEGMENT_BYTES)).as("it is there").isEqualTo(first);
    assertThat(log.write(frame(first, 1000), first, true)).as("so is the frame").isEqualTo(end);
    assertThatThrownBy(() -> log.begin(STORE_ID, 0, OWN_SEGMENT_BYTES))
        .isInstanceOf(StorageException.Corrupt.class);
    assertThatThrownBy(() -> log.write(frame(end + 64, 1000), end + 64, true))
        .isInstanceOf(StorageException.Corrupt.class);
  }

  @Test
  void littleIsWrittenWithoutASync() throws IOException {
    long position = log.begin(STORE_ID, 0, AGREED_SEGMENT_BYTES);
    while (position < AGREED_SEGMENT_BYTES - 20_000) {
      position = log.write(frame(position, 10_000), position, true);
      assertThat(device.written() - device.durable()).isLessThanOrEqualTo(MAX_UNSYNCED_BYTES);
    }
    assertThat(device.syncs()).isBetween(2L, 5L);
  }

  @Test
  void theFirstSyncNeedsNoRoom() throws IOException {
    long position = log.begin(STORE_ID, 0, AGREED_SEGMENT_BYTES);
    disk.fullAfter(0);
    long end = log.write(frame(position, 1000), position, true);
    device.force();
    assertThat(device.failure()).isEmpty();
    assertThat(device.durable()).isEqualTo(end);
  }

  /** A deposed leader has started and prepared segments for frames that were never committed. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void aCrashWhileSegmentsAreReplacedLeavesNoGap(int failingSync) throws Exception {
    addSegment();
    prepareSegment();
    disk.fail(FaultyDisk.Call.FORCE, failingSync, FaultyDisk.Repeat.FOREVER);
    assertThatThrownBy(() -> log.begin(STORE_ID, 0, AGREED_SEGMENT_BYTES))
        .isInstanceOf(IOException.class);
    close();
    disk.crash();
    disk.heal();

    try (LogSegments reopened = openSegments()) {
      assertThat(reopened.firstPosition()).isZero();
    }
  }

  @Test
  void aHalfPreparedSegmentIsDeletedBeforeItsPredecessor() {
    Path next = segments.last().path().resolveSibling("00000000000000065536.seg");
    supply.prepare(OWN_SEGMENT_BYTES, 1 << 20, 0, false);
    // The first zeros are written, and the rest waits for the log to fill.
    Awaitility.await().until(() -> Files.exists(next) && Files.size(next) > 0);
    disk.cutPower();
    assertThatThrownBy(() -> log.begin(STORE_ID, 0, AGREED_SEGMENT_BYTES))
        .isInstanceOf(IOException.class);
    assertThat(next).doesNotExist();
  }

  @Test
  void aFailingPreparationEndsWithItsPredecessor() throws IOException {
    disk.report(1L << 30, 1L << 31);
    supply.prepare(OWN_SEGMENT_BYTES, 1L << 31, 0, false);
    Awaitility.await().until(() -> supply.failure().isPresent());
    assertThat(log.begin(STORE_ID, 0, AGREED_SEGMENT_BYTES)).isEqualTo(SegmentHeader.BYTES);
  }

  @Test
  void aLargeFrameReplacesAllUnusedSegments() throws Exception {
    addSegment();
    addSegment();
    prepareSegment();
    LogTail tail = new LogTail(segments, supply, 0, OWN_SEGMENT_BYTES);
    Awaitility.await().until(() -> tail.roll(100_000, 0, (_, _, _) -> {}));
    assertThat(tail.hasRoom(100_000)).isTrue();
    close();

    try (LogSegments reopened = openSegments()) {
      assertThat(reopened.all()).map(LogSegment::base).containsExactly(0L, OWN_SEGMENT_BYTES);
    }
  }

  private void addSegment() {
    segments.add(supply.await(segments.last().end(), OWN_SEGMENT_BYTES));
  }

  private void prepareSegment() {
    supply.prepare(segments.last().end(), OWN_SEGMENT_BYTES, 1, false);
    Awaitility.await().until(supply::isReady);
  }

  private LogSegments openSegments() throws IOException {
    return LogSegments.open(
        disk,
        directory.resolve("log"),
        LogKind.REPLICATED,
        new SegmentOptions(0, 0, DirectIoMode.OFF, 0),
        new StallLog(() -> 0));
  }

  private static ByteBuffer frame(long position, int bodyBytes) {
    WriteBatch batch =
        WriteBatch.of(new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, bodyBytes)));
    FramePlan plan = new FramePlan(batch);
    ByteBuffer frame = ByteBuffer.allocate(plan.frameBytes());
    List<LogOp> ops = new FrameEncoder(frame.duplicate(), 0).encode(plan);
    FrameSealer sealer = new FrameSealer(frame.duplicate(), STORE_ID);
    int recordAt = ops.getFirst().recordAt();
    sealer.decide(0, 0, 1, 0);
    sealer.stampAppend(recordAt, 0, position + recordAt, 5);
    sealer.seal(0, 1, position, 5, 0);
    return frame;
  }
}
