package io.escrowmq.storage.commitlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The format version of a log, and pins of its segments. */
class LogSegmentsTest {

  private static final int CAPACITY = 64 * 1024;
  private static final long POSITION = CAPACITY + 5000;
  private static final byte[] DATA = {1, 2, 3, 4, 5};

  @TempDir Path directory;

  /**
   * Servers that predate format version 3 open every entry that ends in ".seg", in the order of the
   * names.
   */
  @Test
  void aServerBeforeVersion3FailsAtTheMarkerAndPrintsItsName() throws IOException {
    open(Disk.real()).close();
    Path first;
    try (Stream<Path> entries = Files.list(directory)) {
      first = entries.filter(it -> it.toString().endsWith(".seg")).sorted().findFirst().get();
    }
    assertThatThrownBy(() -> Disk.real().open(first).close())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("format-version-3-needs-a-newer-server");
  }

  @Test
  void aNewerFormatIsRefusedByItsVersion() throws IOException {
    Files.createDirectory(directory.resolve("0-format-version-4-needs-a-newer-server.seg"));
    Path unknown = Files.writeString(directory.resolve("0".repeat(20) + ".seg"), "a new header");
    assertThatThrownBy(() ->
            LogSegments.open(
                Disk.real(),
                directory,
                LogKind.SINGLE,
                new SegmentOptions(0, 0, DirectIoMode.OFF, 0),
                new StallLog(() -> 0)))
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining("format version 4");
    assertThat(unknown).hasContent("a new header");
  }

  @Test
  void aPinOutlivesItsSegmentAndTheLog() throws IOException {
    PinnedSegment pin;
    try (LogSegments segments = open(Disk.real())) {
      pin = segments.pin(POSITION).orElseThrow();
      segments.delete(segments.first());
      assertThat(segments.pin(POSITION)).isEmpty();
    }

    assertThat(pin.bytes(POSITION, DATA.length)).isEqualTo(ByteBuffer.wrap(DATA));
    assertThat(pin.isTransferable(POSITION)).isTrue();
    FileChannel channel = pin.channel();
    ByteArrayOutputStream sent = new ByteArrayOutputStream();
    channel.transferTo(pin.fileOffset(POSITION), DATA.length, Channels.newChannel(sent));
    assertThat(sent.toByteArray()).isEqualTo(DATA);

    pin.close();
    assertThat(channel.isOpen()).isFalse();
    assertThatThrownBy(pin::channel).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void aPinIsReleasedOnlyOnce() throws IOException {
    try (LogSegments segments = open(new FaultyDisk(1))) {
      PinnedSegment first = segments.pin(POSITION).orElseThrow();
      first.close();
      first.close();
      try (PinnedSegment second = segments.pin(POSITION).orElseThrow()) {
        assertThat(second.isTransferable(POSITION)).isFalse();
        assertThat(second.bytes(POSITION, DATA.length)).isEqualTo(ByteBuffer.wrap(DATA));
      }
    }
  }

  /** Retention ends its sync just when the appending thread closes the last segment. */
  @Test
  void retentionDuringTheDeletionOfUnusedSegmentsLeavesNoGap() throws Exception {
    Map<String, Runnable> hooks = new ConcurrentHashMap<>();
    CompletableFuture<Void> syncing = new CompletableFuture<>();
    CompletableFuture<Void> closing = new CompletableFuture<>();
    try (LogSegments segments = open(withHooks(Disk.class, new FaultyDisk(1), hooks))) {
      for (long i = 2; i <= 4; i++) {
        segments.add(segments.create(i * CAPACITY, CAPACITY, 0, _ -> SegmentFactory.Pace.URGENT));
      }
      hooks.put(
          "forceDirectory",
          () -> {
            syncing.complete(null);
            closing.join();
          });
      var retention =
          CompletableFuture.runAsync(() ->
              assertThatCode(() -> segments.expire(segments.first(), 0))
                  .doesNotThrowAnyException());
      syncing.get(1, TimeUnit.MINUTES);
      hooks.put(
          "close",
          () -> {
            closing.complete(null);
            retention.join();
          });
      segments.deleteFrom(3L * CAPACITY);
      assertThat(retention).isCompleted();
    }

    try (LogSegments reopened = openExisting(Disk.real())) {
      assertThat(reopened.all()).map(LogSegment::base).containsExactly(2L * CAPACITY);
    }
  }

  /** Runs each hook once, before the next call of the disk's or a file's method of that name. */
  private static <T> T withHooks(Class<T> type, T target, Map<String, Runnable> hooks) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              Optional.ofNullable(hooks.remove(method.getName())).ifPresent(Runnable::run);
              Object result = method.invoke(target, arguments);
              return result instanceof DiskFile file
                  ? withHooks(DiskFile.class, file, hooks)
                  : result;
            }));
  }

  private LogSegments openExisting(Disk disk) throws IOException {
    return LogSegments.open(
        disk,
        directory,
        LogKind.SINGLE,
        new SegmentOptions(0, 0, DirectIoMode.OFF, 0),
        new StallLog(() -> 0));
  }

  private LogSegments open(Disk disk) throws IOException {
    LogSegments segments = openExisting(disk);
    segments.add(segments.create(CAPACITY, CAPACITY, 0, _ -> SegmentFactory.Pace.URGENT));
    segments.first().write(ByteBuffer.wrap(DATA), POSITION);
    return segments;
  }
}
