package io.escrowmq.node.backup;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.offline.ArchivedBackup;
import io.escrowmq.archive.offline.BackupRepository;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.node.StorageCopyException;
import io.escrowmq.node.StorageCopyException.Reason;
import io.escrowmq.spi.storage.StorageContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Downloads a backup from the archive's bucket, and restores it with {@link BackupRestore}. Blocks.
 *
 * @param backup the name or id of a backup; empty for the newest
 */
public record ArchiveRestore(
    ArchiveOptions archive,
    Optional<String> backup,
    int shard,
    StoreLocation to,
    StorageContext context) {

  private static final String DOWNLOAD = "backup-download";
  private static final String LIST_HINT =
      "'./mq archive backups' lists the backups; select one with --backup ID.";

  /** Throws {@link StorageCopyException} on failure. */
  public BackupRestore.Restored run(StorageCopy.Progress progress) {
    Path folder = to.settings().directory().toAbsolutePath().resolveSibling(DOWNLOAD);
    try (Bucket bucket = archive.bucket().get()) {
      BackupRepository repository = new BackupRepository(bucket);
      ArchivedBackup selected = select(repository.list());
      FileTree.delete(folder);
      try {
        FileTree.createParent(folder);
        FileTree.createPrivate(folder);
        long total = repository.sizeBytes(selected);
        FileTree.requireSpace(folder, total);
        progress.onPhase("downloading the backup " + selected.id());
        repository.download(selected, folder, BackupRestore.progressReporter(total, progress));
        return new BackupRestore(folder, shard, to, context).run(progress);
      } finally {
        FileTree.delete(folder);
      }
    } catch (ArchiveException e) {
      throw new StorageCopyException(
          Reason.FAILED,
          e.getMessage(),
          e.reason() == ArchiveException.Reason.DAMAGED ? LIST_HINT : e.remedy(),
          e);
    } catch (IOException e) {
      throw new StorageCopyException(
          Reason.FAILED,
          "the download into " + folder + " failed: " + e,
          "Check that disk, and restore again.",
          e);
    }
  }

  private ArchivedBackup select(List<ArchivedBackup> all) {
    List<ArchivedBackup> matching =
        all.stream()
            .filter(it ->
                backup.map(name -> name.equals(it.name()) || name.equals(it.id())).orElse(true))
            .toList();
    if (matching.isEmpty()) {
      throw new StorageCopyException(
          Reason.NO_SOURCE,
          (archive.url() + " has no backup " + backup.orElse("")).strip(),
          LIST_HINT,
          null);
    }
    if (matching.stream().map(ArchivedBackup::series).distinct().count() > 1) {
      throw StorageCopyException.notUsable(
          archive.url() + " has backups of several servers", LIST_HINT);
    }
    return matching.getLast();
  }
}
