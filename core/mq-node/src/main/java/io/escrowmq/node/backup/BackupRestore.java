package io.escrowmq.node.backup;

import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.node.StorageCopyException;
import io.escrowmq.node.StorageCopyException.Reason;
import io.escrowmq.spi.storage.Maintenance.Verification;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.copy.CopyFigures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Restores a backup into a store on which a server can be started. If the target has the backup's
 * engine, the files are copied, which preserves all log positions; otherwise the messages and rows
 * are copied with {@code StorageCopy}. In both cases the store is read completely before a server
 * can open it. Single-use and blocking.
 */
public final class BackupRestore {

  /** The suffix of a directory whose restore is not complete. */
  private static final String UNFINISHED = "-restoring";

  private static final int PROGRESS_STEPS = 10;
  private static final int MIB_BITS = 20;

  private final Path backup;
  private final int shard;
  private final StoreLocation to;
  private final StorageContext context;

  /**
   * The result of a restore. The verified store contains every write acknowledged before {@code
   * takenAt}.
   */
  public record Restored(Instant takenAt, long records, long bytes) {}

  /** Creates a restore of the whole backup, without starting it. */
  public BackupRestore(Path backup, StoreLocation to, StorageContext context) {
    this(backup, StoreLocation.ONLY_SHARD, to, context);
  }

  /**
   * Creates a restore of one shard into its own store, or of all shards for {@link
   * StoreLocation#ONLY_SHARD}.
   */
  public BackupRestore(Path backup, int shard, StoreLocation to, StorageContext context) {
    this.backup = backup.toAbsolutePath().normalize();
    this.shard = shard;
    this.to = to;
    this.context = context;
  }

  /**
   * Runs the restore, and throws {@code StorageCopyException} on failure. If the backup or the
   * target is unusable, nothing has been changed.
   */
  public Restored run(StorageCopy.Progress progress) {
    try {
      BackupFolder folder = BackupFolder.open(backup);
      return folder.manifest().engine().equals(to.type()) && shard == StoreLocation.ONLY_SHARD
          ? restoreFiles(folder, progress)
          : restoreByCopy(folder, progress);
    } catch (BackupException e) {
      boolean absent = e.reason() == BackupException.Reason.NOT_FOUND;
      throw failure(absent ? Reason.NO_SOURCE : Reason.NOT_USABLE, e, e.remedy());
    } catch (StorageException.Corrupt e) {
      throw failure(Reason.NOT_USABLE, e, "Use another backup; nothing was changed.");
    } catch (IOException | StorageException e) {
      Object cause = e instanceof StorageException ? e.getMessage() : e;
      throw new StorageCopyException(
          Reason.FAILED,
          "restoring the backup " + backup + " into " + to.name() + " failed: " + cause,
          "Check the disks of the backup and of " + to.name() + ", and restore again.",
          e);
    }
  }

  private Restored restoreFiles(BackupFolder folder, StorageCopy.Progress progress)
      throws IOException {
    Path directory = to.settings().directory().toAbsolutePath();
    requireEmpty(directory);
    Path fresh = directory.resolveSibling(directory.getFileName() + UNFINISHED);
    FileTree.delete(fresh);
    try {
      FileTree.createParent(fresh);
      long total = folder.manifest().bytes();
      progress.onPhase("copying " + (total >> MIB_BITS) + " MiB of " + backup);
      folder.copyTo(fresh, false, progressReporter(total, progress));
      progress.onPhase("verifying the restored files");
      StoreLocation restored = new StoreLocation(to.type(), inDirectory(fresh), to.name());
      Verification verified = OfflineStore.verify(restored, context);
      OfflineStore.markArchiveAsCopy(restored, context);
      recordRewind(restored, folder);
      Files.deleteIfExists(directory);
      Files.move(fresh, directory, StandardCopyOption.ATOMIC_MOVE);
      FileTree.sync(directory);
      return new Restored(folder.manifest().takenAt(), verified.records(), verified.bytes());
    } finally {
      FileTree.delete(fresh);
    }
  }

  private void recordRewind(StoreLocation restored, BackupFolder folder) {
    long takenAtMs = folder.manifest().takenAt().toEpochMilli();
    OfflineStore.amend(
        restored, context, it -> StoreAmendments.rewind(it, takenAtMs, context.time()));
  }

  private StorageSettings inDirectory(Path directory) {
    return new StorageSettings(
        directory,
        to.settings().durability(),
        to.settings().decisionRetention(),
        to.settings().retention(),
        to.settings().options());
  }

  /** Restores through a temporary store of the backup's engine, next to the target. */
  private Restored restoreByCopy(BackupFolder folder, StorageCopy.Progress progress)
      throws IOException {
    Path directory = to.settings().directory().toAbsolutePath();
    Path scratch = directory.resolveSibling(folder.manifest().engine() + UNFINISHED);
    FileTree.delete(scratch);
    try {
      FileTree.createParent(scratch);
      long total = folder.manifest().bytes();
      progress.onPhase("preparing " + (total >> MIB_BITS) + " MiB of " + backup);
      folder.copyTo(scratch, true, progressReporter(total, progress));
      StoreLocation from =
          BackupFolder.location(folder.manifest().engine(), scratch, "the backup " + backup)
              .withShard(shard);
      CopyFigures copied = new StorageCopy(from, to, true, context).run(progress);
      recordRewind(OfflineStore.isSharded(to) ? to.withShard(Math.max(to.shard(), 0)) : to, folder);
      long records = copied.messages() + copied.holds() + copied.decisions() + copied.rows();
      return new Restored(folder.manifest().takenAt(), records, copied.messageBytes());
    } finally {
      FileTree.delete(scratch);
    }
  }

  /** Reports the progress of a copy in steps of ten percent. */
  static LongConsumer progressReporter(long total, StorageCopy.Progress progress) {
    long[] done = new long[1];
    return bytes -> {
      long before = done[0] * PROGRESS_STEPS / Math.max(total, 1);
      done[0] += bytes;
      long now = done[0] * PROGRESS_STEPS / Math.max(total, 1);
      if (now > before) {
        progress.onPhase("  " + now * PROGRESS_STEPS + " %");
      }
    };
  }

  private void requireEmpty(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> entries = Files.list(directory)) {
        if (entries.findAny().isPresent()) {
          throw StorageCopyException.notUsable(
              to.name() + " is not empty",
              "Stop its server and move the directory away, or choose another data directory.");
        }
      }
    }
  }

  private static StorageCopyException failure(Reason reason, Exception e, String remedy) {
    return new StorageCopyException(reason, String.valueOf(e.getMessage()), remedy, e);
  }
}
