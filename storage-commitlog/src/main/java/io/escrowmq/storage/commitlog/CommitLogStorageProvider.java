package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.commitlog.log.DirectIoMode;
import java.nio.file.Files;
import java.util.List;

/** Provides the storage engine with the id {@code commitlog}. */
public final class CommitLogStorageProvider implements StorageProvider {

  public static final String ID = "commitlog";

  /**
   * Returns the writes that bypass the page cache with these settings.
   *
   * @throws IllegalArgumentException if an option is unknown or invalid
   */
  public static DirectIoMode directIoMode(StorageSettings settings) {
    return CommitLogOptions.of(settings.options(), settings.retention()).segmentFiles().directIo();
  }

  @Override
  public String id() {
    return ID;
  }

  @Override
  public List<StorageOption> options() {
    return CommitLogOptions.ALL;
  }

  @Override
  public void check(StorageSettings settings) {
    var _ = CommitLogOptions.of(settings.options(), settings.retention());
  }

  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    return CommitLogStorage.open(settings, context);
  }

  @Override
  public boolean exists(StorageSettings settings) {
    return Files.isDirectory(settings.directory().resolve(RecoveredLog.LOG));
  }
}
