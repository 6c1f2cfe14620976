package io.escrowmq.node.backup;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.offline.BackupRepository;
import io.escrowmq.tx.RandomBytesSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicLong;

/** Moves a finished backup from its folder into the archive's bucket. Blocks. */
record BackupUploader(ArchiveOptions archive) {

  /**
   * The file in the backup directory that contains a random id. Uploaded backups with the same id
   * form a series, whose members share unchanged chunks in the bucket.
   */
  private static final String SERIES_FILE = ".archive-series";

  /**
   * Uploads the backup and deletes its folder. The folder is deleted even after a failure, because
   * its hard links would keep the space of deleted store files allocated.
   */
  void upload(BackupFolder backup, BackupProgress progress) {
    Path folder = backup.folder();
    long total = backup.manifest().bytes();
    AtomicLong done = new AtomicLong();
    try (Bucket bucket = archive.bucket().get()) {
      try {
        new BackupRepository(bucket)
            .upload(
                series(folder.resolveSibling(SERIES_FILE)),
                backup.manifest().takenAt(),
                folder,
                archive.lock(),
                bytes ->
                    progress.progress(
                        BackupStep.UPLOAD, Math.min(total, done.addAndGet(bytes)), total));
      } finally {
        FileTree.delete(folder);
      }
    } catch (ArchiveException e) {
      String remedy =
          e.reason() == ArchiveException.Reason.DAMAGED
              ? "Delete that object, and make another backup."
              : e.remedy();
      throw new BackupException(BackupException.Reason.FAILED, e.getMessage(), remedy, e);
    } catch (IOException e) {
      throw BackupException.of(folder, e);
    }
  }

  private static String series(Path file) throws IOException {
    String series = Files.exists(file) ? Files.readString(file).strip() : "";
    if (!series.matches("[0-9a-f]{16}")) {
      series = HexFormat.of().formatHex(RandomBytesSource.system().bytes(Long.BYTES));
      Files.writeString(file, series + "\n");
    }
    return series;
  }
}
