package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The commitlog engine for the contract kit, with small segments and frequent checkpoints. */
public record CommitLogEngine() implements EngineUnderTest {

  public static final long SEGMENT_BYTES = 256 * 1024;

  @Override
  public boolean seesTimePass() {
    return true;
  }

  @Override
  public StorageProvider provider() {
    return new CommitLogStorageProvider();
  }

  @Override
  public Map<String, String> options(Path directory) {
    return Map.of(
        "segment-bytes",
        Long.toString(SEGMENT_BYTES),
        "ring-bytes",
        Integer.toString(4 * 1024 * 1024),
        "checkpoint-log-bytes",
        Integer.toString(1024 * 1024),
        "disk-expire-percent",
        "101",
        "disk-refuse-segment-percent",
        "101",
        "disk-read-only-percent",
        "101");
  }

  @Override
  public boolean writesThroughDisk() {
    return true;
  }

  @Override
  public boolean watchesDisk() {
    return true;
  }

  @Override
  public long retentionSlackBytes() {
    return 2 * SEGMENT_BYTES;
  }

  @Override
  public List<Path> logFiles(Path directory) {
    try (Stream<Path> files = Files.list(directory.resolve("log"))) {
      return files
          .filter(file -> file.toString().endsWith(".seg") && !Files.isDirectory(file))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
