package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Adapts a Raft group to the contract kit. All members' commitlogs are on the kit's faulty disk;
 * only SOFAJRaft's log is on the real disk, because a member stops when that log is full. {@link
 * MemberDiskFaultIT} covers that log.
 */
record GroupEngine(StorageProvider provider, Map<String, String> options)
    implements EngineUnderTest {

  GroupEngine(StorageProvider provider) {
    this(provider, SmallStores.OPTIONS);
  }

  @Override
  public boolean seesTimePass() {
    return true;
  }

  @Override
  public Map<String, String> options(Path directory) {
    return options;
  }

  @Override
  public boolean writesThroughDisk() {
    return true;
  }

  @Override
  public boolean readsAfterFailure() {
    return false;
  }

  @Override
  public long retentionSlackBytes() {
    return 2 * SmallStores.SEGMENT_BYTES;
  }

  @Override
  public List<Path> logFiles(Path directory) {
    try (Stream<Path> files = Files.list(directory.resolve("member-0/store/log"))) {
      return files.filter(Files::isRegularFile).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
