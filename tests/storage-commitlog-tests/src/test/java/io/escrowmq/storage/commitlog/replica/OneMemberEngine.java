package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.storage.commitlog.CommitLogEngine;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Declares the same features as the commitlog, but opens a replicated store with one member. */
record OneMemberEngine(CommitLogEngine commitLog) implements EngineUnderTest {

  OneMemberEngine() {
    this(new CommitLogEngine());
  }

  @Override
  public boolean seesTimePass() {
    return true;
  }

  @Override
  public StorageProvider provider() {
    return new OneMemberProvider();
  }

  @Override
  public Map<String, String> options(Path directory) {
    return commitLog.options(directory);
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
    return commitLog.retentionSlackBytes();
  }

  /**
   * Returns no files, because acknowledged writes are recovered from the consensus log. {@link
   * ReplicaStoreTest} covers damage to a member's own files.
   */
  @Override
  public List<Path> logFiles(Path directory) {
    return List.of();
  }
}
