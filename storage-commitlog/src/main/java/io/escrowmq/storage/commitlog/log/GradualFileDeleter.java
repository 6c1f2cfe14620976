package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/**
 * Deletes a large file in steps. A file system that discards freed blocks can otherwise occupy the
 * device, and so delay the log's syncs, for 150 ms for each segment. Thread-safe.
 */
record GradualFileDeleter(Disk disk, StallLog stalls) {

  static final long STEP_BYTES = 4 << 20;
  private static final long MAX_PAUSE_NANOS = 10_000_000;

  /**
   * Removes the file's name durably, and only then truncates the file, so that a crash leaves no
   * short segment. Each step is followed by a pause as long as the step.
   *
   * @param file a file that no reader, backup or socket refers to
   * @param urgent whether to free the rest of the file at once
   */
  void delete(Path file, BooleanSupplier urgent) throws IOException {
    long start = stalls.start();
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      Files.delete(file);
      disk.forceDirectory(Objects.requireNonNull(file.getParent()));
      while (channel.size() > STEP_BYTES && !urgent.getAsBoolean()) {
        channel.truncate(channel.size() - STEP_BYTES);
        stalls.end(StallCause.DELETION, start);
        TimeSource.system()
            .sleep(Duration.ofNanos(Math.min(stalls.start() - start, MAX_PAUSE_NANOS)));
        start = stalls.start();
      }
    }
    stalls.end(StallCause.DELETION, start);
  }
}
