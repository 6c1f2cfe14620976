package io.escrowmq.storage.commitlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SyncRecorder;
import io.escrowmq.storage.commitlog.log.SegmentFactory.Pace;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies which segment files are recycled, and that their old content is never read as valid
 * data.
 */
class SegmentRecyclingTest {

  private static final int CAPACITY = 64 * 1024;
  private static final SegmentOptions OPTIONS =
      new SegmentOptions(CAPACITY, 2 * CAPACITY, DirectIoMode.OFF, 0);
  private static final long LARGE = 3 * GradualFileDeleter.STEP_BYTES;
  private static final long OLD_FIRST = SegmentHeader.BYTES;
  private static final long NEW_BASE = 2 * CAPACITY;
  private static final long NEW_FIRST = NEW_BASE + SegmentHeader.BYTES;

  @TempDir Path root;

  private Path directory;
  private Disk disk = new FaultyDisk(1);
  private LogSegments segments;

  @BeforeEach
  void create() throws IOException {
    createLog("log");
  }

  @AfterEach
  void close() {
    segments.close();
  }

  @Test
  void oldFramesAreNeitherFramesNorATornTail() throws IOException {
    fillFirst();
    LogSegment recycled = recycleFirst();
    long end = append(recycled, NEW_FIRST, "new");

    reopen(LogKind.SINGLE);
    LogScanner scanner = new LogScanner(segments, NEW_FIRST);
    assertThat(positions(scanner)).containsExactly(NEW_FIRST);
    assertThat(scanner.position()).isEqualTo(end);
    assertThat(scanner.remainder()).isEqualTo(new LogScanner.Remainder(false, 0));
  }

  @Test
  void anOldBodyThatImitatesAFutureFrameIsNeitherAFrameNorDamage() throws IOException {
    segments.first().write(frame(NEW_FIRST, "imitation"), OLD_FIRST);
    var _ = recycleFirst();

    LogScanner scanner = new LogScanner(segments, NEW_FIRST);
    assertThat(positions(scanner)).isEmpty();
    assertThat(scanner.remainder().provenDurable()).isZero();
  }

  /** The frames have the same layout, and a write tears between the header and the records. */
  @Test
  void anIntactOldRecordDoesNotCompleteATornFrame() throws IOException {
    var _ = append(segments.first(), OLD_FIRST, "old");
    LogSegment recycled = recycleFirst();
    var _ = append(recycled, NEW_FIRST, "new");
    assertThat(positions(new LogScanner(segments, NEW_FIRST))).hasSize(1);

    int records = FrameLayout.recordsAt(2);
    recycled.write(frame(OLD_FIRST, "old").position(records), NEW_FIRST + records);
    assertThat(positions(new LogScanner(segments, NEW_FIRST))).isEmpty();
  }

  @Test
  void aFrameBehindALostOneIsRemoved() throws IOException {
    fillFirst();
    LogSegment recycled = recycleFirst();
    long second = append(recycled, NEW_FIRST, "lost");
    var _ = append(recycled, second, "kept");
    recycled.write(frame(OLD_FIRST, "olds"), NEW_FIRST);

    LogScanner scanner = new LogScanner(segments, NEW_FIRST);
    assertThat(positions(scanner)).isEmpty();
    assertThat(scanner.isFollowedByData(0)).isTrue();
    assertThat(scanner.remainder()).isEqualTo(new LogScanner.Remainder(true, second));
    scanner.truncate();
    assertThat(append(recycled, NEW_FIRST, "next")).isEqualTo(second);
    assertThat(positions(new LogScanner(segments, NEW_FIRST))).containsExactly(NEW_FIRST);
  }

  @Test
  void aDamagedHeaderOfTheLastSegmentIsNotAnInterruptedCreation() throws IOException {
    LogSegment recycled = recycleFirst();
    var _ = append(recycled, NEW_FIRST, "acknowledged");
    recycled.write(ByteBuffer.allocate(64), NEW_BASE);

    assertThatThrownBy(() -> reopen(LogKind.SINGLE)).isInstanceOf(StorageException.Corrupt.class);
    assertThat(recycled.path()).exists();
  }

  @Test
  void aFinishedSegmentKeepsNoOldBytes() throws IOException {
    fillFirst();
    LogSegment recycled = recycleFirst();
    ByteBuffer pad = ByteBuffer.allocate(FrameLayout.ALIGNMENT);
    new FrameSealer(pad.duplicate(), segments.storeId())
        .pad(0, CAPACITY - SegmentHeader.BYTES, NEW_FIRST, 5);
    recycled.append(pad, NEW_FIRST);

    byte[] file = Files.readAllBytes(recycled.path());
    assertThat(Arrays.copyOfRange(file, SegmentHeader.BYTES + FrameLayout.ALIGNMENT, CAPACITY))
        .containsOnly(0);
    assertThat(positions(new LogScanner(segments, NEW_FIRST))).containsExactly(NEW_FIRST);
  }

  @Test
  void aMemberThatBeganAsASingleNodeExchangesUnchangedFrames() throws IOException {
    var _ = recycleFirst();
    reopen(LogKind.REPLICATED);
    ByteBuffer received = frame(NEW_FIRST, "replicated");
    long end = NEW_FIRST + received.remaining();
    segments.last().append(received.duplicate(), NEW_FIRST);

    assertThat(received).isEqualTo(frame(NEW_FIRST, "replicated"));
    assertThat(positions(new LogScanner(segments, NEW_FIRST))).containsExactly(NEW_FIRST);
    assertThat(new FrameReader(segments).read(NEW_FIRST, end, 1).orElseThrow().bytes())
        .isEqualTo(received);
    segments.expire(segments.first(), 0);
    assertThat(spareFiles()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"WRITE", "FORCE"})
  void aPowerCutAtAnyStepLeavesAValidLog(FaultyDisk.Call call) throws IOException {
    for (int seed = 0; seed < 6; seed++) {
      boolean finished = false;
      for (int step = 1; !finished; step++) {
        FaultyDisk faulty = new FaultyDisk(31L * seed * seed + 1000L * step + seed * 7919L);
        useDisk(faulty, seed + "-" + step);
        fillFirst();
        List<Long> old = positions(new LogScanner(segments, OLD_FIRST));
        faulty.fail(call, step, FaultyDisk.Repeat.FOREVER);
        finished = triesToRecycle(faulty);
        faulty.crash();
        faulty.heal();

        reopen(LogKind.SINGLE);
        assertThat(spareFiles()).isEmpty();
        if (segments.first().base() == 0) {
          assertThat(positions(new LogScanner(segments, OLD_FIRST))).isEqualTo(old);
        }
        assertThat(segments.last().base() == NEW_BASE || !finished).isTrue();
        LogScanner scanner = new LogScanner(segments, NEW_FIRST);
        assertThat(positions(scanner)).isEmpty();
        assertThat(scanner.remainder().damaged()).isFalse();
      }
    }
  }

  /** Cuts the power at the failure, before anything is cleaned up durably. */
  private boolean triesToRecycle(FaultyDisk faulty) {
    try {
      var _ = recycleFirst();
      return true;
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("fault injection");
      faulty.cutPower();
      return false;
    }
  }

  @Test
  void aFailedExpiryLeavesNoGapBetweenTheFiles() throws IOException {
    segments.add(segments.create(NEW_BASE, CAPACITY, 0, _ -> Pace.URGENT));
    ((FaultyDisk) disk).fail(FaultyDisk.Call.WRITE, 1, FaultyDisk.Repeat.ONCE);
    assertThatThrownBy(() -> segments.expire(segments.first(), 0)).isInstanceOf(IOException.class);
    segments.expire(segments.first(), 0);

    reopen(LogKind.SINGLE);
    assertThat(segments.first().base()).isEqualTo(NEW_BASE);
  }

  @Test
  void aFileWithAnotherLinkIsNotRecycled() throws IOException {
    Files.createLink(root.resolve("backup"), segments.first().path());
    segments.expire(segments.first(), 0);
    assertThat(spareFiles()).isEmpty();

    segments.add(segments.create(NEW_BASE, CAPACITY, 0, _ -> Pace.URGENT));
    segments.expire(segments.first(), 0);
    Files.createLink(root.resolve("later"), spareFiles().getFirst());
    assertThat(segments.recycle(3 * CAPACITY, CAPACITY, 0)).isEmpty();
    assertThat(spareFiles()).isEmpty();
  }

  @Test
  void aPinnedFileIsRecycledOnlyAfterItsRelease() throws IOException {
    useDisk(Disk.real(), "real");
    fillFirst();
    try (PinnedSegment pin = segments.pin(OLD_FIRST).orElseThrow()) {
      segments.expire(segments.first(), 0);
      assertThat(segments.recycle(NEW_BASE, CAPACITY, 0)).isEmpty();
      ByteBuffer first = frame(OLD_FIRST, "old");
      assertThat(pin.bytes(OLD_FIRST, first.remaining())).isEqualTo(first);
    }
    segments.add(segments.recycle(NEW_BASE, CAPACITY, 0).orElseThrow());
  }

  @Test
  void aSlowClientReceivesTheBytesThatWereSent() throws IOException {
    useDisk(Disk.real(), "real");
    fillFirst();
    ByteBuffer sent = frame(OLD_FIRST, "old");
    try (ServerSocketChannel listener =
            ServerSocketChannel.open()
                .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        SocketChannel client = SocketChannel.open(listener.getLocalAddress());
        SocketChannel server = listener.accept()) {
      try (PinnedSegment pin = segments.pin(OLD_FIRST).orElseThrow()) {
        assertThat(pin.channel().transferTo(OLD_FIRST, sent.remaining(), server))
            .isEqualTo(sent.remaining());
      }
      segments.expire(segments.first(), 0);
      Optional<LogSegment> recycled = segments.recycle(NEW_BASE, CAPACITY, 0);
      if (recycled.isPresent()) {
        segments.add(recycled.get());
        var _ = append(recycled.get(), NEW_FIRST, "new");
      }
      assertThat(ByteBuffer.wrap(client.socket().getInputStream().readNBytes(sent.remaining())))
          .isEqualTo(sent);
    }
  }

  @Test
  void aTransferredFileIsRecycledOnceNoSocketRefersToIt() throws IOException {
    useDisk(Disk.real(), "real");
    assumeTrue(NativeFiles.evict(segments.last().path()), "the file system keeps files in memory");
    fillFirst();
    try (PinnedSegment pin = segments.pin(OLD_FIRST).orElseThrow()) {
      assertThat(pin.channel().read(ByteBuffer.allocate(64), OLD_FIRST)).isPositive();
    }
    assertThat(recycleFirst().base()).isEqualTo(NEW_BASE);
  }

  @Test
  void spareFilesAreBoundedInSizeAndAge() throws IOException {
    for (int i = 2; i < 5; i++) {
      segments.add(segments.create((long) i * CAPACITY, CAPACITY, 0, _ -> Pace.URGENT));
      segments.expire(segments.first(), i);
    }
    assertThat(spareFiles()).hasSize(2);
    assertThat(segments.spares().sizeBytes()).isEqualTo(2 * CAPACITY);
    assertThat(segments.recycle(5 * CAPACITY, 2 * CAPACITY, 0)).as("another size").isEmpty();

    segments.spares().deleteExpired(2 + SpareFiles.MAX_AGE_MS);
    assertThat(spareFiles()).hasSize(1);
    segments.close();
    assertThat(spareFiles()).isEmpty();
  }

  @Test
  void spareFilesGiveWayToDiskPressure() throws IOException {
    FaultyDisk faulty = (FaultyDisk) disk;
    DiskPressure pressure =
        new DiskPressure(disk, root, new DiskPressure.Limits(85, 90, 95), segments.spares());
    segments.add(segments.create(NEW_BASE, CAPACITY, 0, _ -> Pace.URGENT));
    segments.expire(segments.first(), 0);
    faulty.report(16L << 20, 100L << 20);
    pressure.sample();
    assertThat(spareFiles()).hasSize(1);

    faulty.report(14L << 20, 100L << 20);
    pressure.sample();
    assertThat(spareFiles()).isEmpty();
    segments.expire(segments.first(), 0);
    assertThat(spareFiles()).isEmpty();
  }

  @Test
  void anAllocatedSegmentIsCompleteAtOnceAndReadsAsZeros() throws IOException {
    useDisk(Disk.real(), "real");
    assumeTrue(NativeFiles.allocate(segments.last().path(), CAPACITY), "there is no fallocate");
    List<Double> steps = new ArrayList<>();
    segments.add(
        segments.create(
            NEW_BASE,
            16 * CAPACITY,
            0,
            part -> {
              steps.add(part);
              return part == 0 ? Pace.STEADY : Pace.ALLOCATE;
            }));
    assertThat(steps).containsExactly(0.0, 0.25);
    reopen(LogKind.SINGLE);
    assertThat(segments.last().path()).hasSize(16 * CAPACITY);
    assertThat(new LogScanner(segments, NEW_FIRST).remainder().damaged()).isFalse();
  }

  @Test
  void aLargeFileShrinksInStepsAfterItsNameIsGone() throws IOException {
    LogSegment large = largeFirstSegment();
    int[] checks = {0};
    try (FileChannel observer = FileChannel.open(large.path())) {
      new GradualFileDeleter(disk, new StallLog(() -> 0))
          .delete(
              large.path(),
              () -> {
                assertThat(large.path()).doesNotExist();
                return ++checks[0] == 2;
              });

      assertThat(observer.size())
          .as("one step before the urgency")
          .isEqualTo(LARGE - GradualFileDeleter.STEP_BYTES);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "backup", "reader"})
  void anExpiredSegmentIsTruncatedOnlyWithoutAnotherUser(String user) throws IOException {
    LogSegment large = largeFirstSegment();
    if (user.equals("backup")) {
      Files.createLink(root.resolve("backup"), large.path());
    }
    try (FileChannel observer = FileChannel.open(large.path());
        PinnedSegment _ = user.equals("reader") ? segments.pin(NEW_BASE).orElseThrow() : null) {
      segments.expire(large, 0);

      assertThat(large.path()).doesNotExist();
      assertThat(observer.size())
          .isEqualTo(user.equals("none") ? GradualFileDeleter.STEP_BYTES : LARGE);
    }
  }

  /** The kernel reads a page that is not cached from the device before a partial write. */
  @Test
  void aNewSegmentsPageIsWrittenWholeWhenTheLogReachesIt() throws IOException {
    int lastByte = SegmentHeader.BYTES + 4095;
    segments.first().write(ByteBuffer.wrap(new byte[] {1}), lastByte);

    long second = append(segments.first(), OLD_FIRST, "one");
    var _ = append(segments.first(), second, "two");

    assertThat(Files.readAllBytes(segments.first().path())[lastByte]).isZero();
    assertThat(positions(new LogScanner(segments, OLD_FIRST))).containsExactly(OLD_FIRST, second);
  }

  @Test
  void aTruncatedTailStaysTruncatedAfterAPowerCut() throws IOException {
    fillFirst();
    new LogScanner(segments, OLD_FIRST).truncate();

    FaultyDisk faulty = (FaultyDisk) disk;
    faulty.cutPower();
    faulty.restorePowerWithoutUnsyncedData();
    reopen(LogKind.SINGLE);

    assertThat(new LogScanner(segments, OLD_FIRST).remainder().damaged()).isFalse();
  }

  /** Otherwise a power cut could keep a later step without an earlier one, and leave a gap. */
  @Test
  void eachStepInTheLifeOfAFileIsSyncedBeforeTheNext() throws IOException {
    useDisk(Disk.real(), "real");
    try (SyncRecorder syncs = new SyncRecorder(directory)) {
      var _ = recycleFirst();
      assertThat(syncs.take())
          .as("spare name, header, new name")
          .containsExactly("", "0.spare", "");

      segments.add(segments.create(3 * CAPACITY, CAPACITY, 0, _ -> Pace.STEADY));
      String name = segments.last().path().getFileName().toString();
      assertThat(syncs.take())
          .as("zeros, size, header, name")
          .containsExactly(name, name, name, "");

      segments.delete(segments.first());
      assertThat(syncs.take()).as("deletion").containsExactly("");

      new GradualFileDeleter(disk, new StallLog(() -> 0))
          .delete(segments.first().path(), () -> true);
      assertThat(syncs.take()).as("gradual deletion").containsExactly("");

      reopen(LogKind.SINGLE);
      assertThat(syncs.take()).as("names that the last process left unsynced").containsExactly("");
    }
  }

  private LogSegment largeFirstSegment() throws IOException {
    useDisk(Disk.real(), "real");
    segments.add(segments.create(NEW_BASE, LARGE, 0, _ -> Pace.ALLOCATE));
    segments.delete(segments.first());
    segments.delete(segments.first());
    return segments.first();
  }

  private void useDisk(Disk other, String name) throws IOException {
    segments.close();
    disk = other;
    createLog(name);
  }

  private void createLog(String name) throws IOException {
    directory = root.resolve(name);
    segments = LogSegments.open(disk, directory, LogKind.SINGLE, OPTIONS, new StallLog(() -> 0));
    segments.add(segments.create(0, CAPACITY, 0, _ -> Pace.URGENT));
    segments.add(segments.create(CAPACITY, CAPACITY, 0, _ -> Pace.URGENT));
  }

  private void reopen(LogKind kind) throws IOException {
    segments.close();
    segments = LogSegments.open(disk, directory, kind, OPTIONS, new StallLog(() -> 0));
  }

  private void fillFirst() throws IOException {
    long position = OLD_FIRST;
    while (position < CAPACITY - 4096) {
      position = append(segments.first(), position, "old");
    }
    segments.first().force();
  }

  private LogSegment recycleFirst() throws IOException {
    segments.expire(segments.first(), 0);
    LogSegment recycled = segments.recycle(NEW_BASE, CAPACITY, 0).orElseThrow();
    segments.add(recycled);
    return recycled;
  }

  private long append(LogSegment segment, long position, String value) throws IOException {
    ByteBuffer frame = frame(position, value);
    long end = position + frame.remaining();
    segment.append(frame, position);
    return end;
  }

  /**
   * Returns a frame of two puts, whose records are the same at any position. The frame states that
   * the log before it was synced.
   */
  private ByteBuffer frame(long position, String value) {
    FramePlan plan =
        new FramePlan(
            WriteBatch.of(
                new Mutation.Put("table", Bytes.utf8("a"), Bytes.utf8(value.repeat(100))),
                new Mutation.Put("table", Bytes.utf8("b"), Bytes.utf8(value.repeat(100)))));
    ByteBuffer frame = ByteBuffer.allocate(plan.frameBytes());
    var _ = new FrameEncoder(frame.duplicate(), 0).encode(plan);
    FrameSealer sealer = new FrameSealer(frame.duplicate(), segments.storeId());
    sealer.decide(0, 0, 1, 0);
    sealer.decide(0, 1, 1, 0);
    sealer.seal(0, 2, position, 5, position);
    return frame;
  }

  private static List<Long> positions(LogScanner scanner) throws IOException {
    List<Long> positions = new ArrayList<>();
    var _ = scanner.scan(Long.MAX_VALUE, frame -> positions.add(frame.position()));
    return positions;
  }

  private List<Path> spareFiles() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(".spare")).toList();
    }
  }
}
