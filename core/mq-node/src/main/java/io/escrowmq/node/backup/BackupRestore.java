package io.escrowmq.node.backup;

import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.node.StorageCopy.Side;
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
 * Makes a store of a backup, for a server to be started on. The same engine gets the files, and
 * with them every address; any other one gets what is in them. Either is read from end to end
 * before a server can find it. One run; blocks.
 */
public final class BackupRestore {

  /** Ends the name of a directory that is no store yet. */
  private static final String UNFINISHED = "-restoring";

  private static final int PARTS = 10;
  private static final int MIB_BITS = 20;

  private final Path backup;
  private final int shard;
  private final Side to;
  private final StorageContext context;

  /** What there is now: all that was acknowledged before {@code takenAt}, read and compared. */
  public record Restored(Instant takenAt, long records, long bytes) {}

  /** A restoration that is not begun, of all that the backup has. */
  public BackupRestore(Path backup, Side to, StorageContext context) {
    this(backup, Side.ONLY_SHARD, to, context);
  }

  /** The same of one shard, into a store of its own, or {@link Side#ONLY_SHARD} for all of them. */
  public BackupRestore(Path backup, int shard, Side to, StorageContext context) {
    this.backup = backup.toAbsolutePath().normalize();
    this.shard = shard;
    this.to = to;
    this.context = context;
  }

  /**
   * Restores. Throws if the backup or the target cannot be used, in which case nothing is changed,
   * or if it broke off on the way.
   */
  public Restored run(StorageCopy.Progress progress) {
    try {
      BackupFolder folder = BackupFolder.open(backup);
      return folder.manifest().engine().equals(to.type()) && shard == Side.ONLY_SHARD
          ? files(folder, progress)
          : content(folder, progress);
    } catch (BackupException e) {
      boolean absent = e.reason() == BackupException.Reason.NOT_FOUND;
      throw failure(absent ? Reason.NO_SOURCE : Reason.NOT_USABLE, e, e.remedy());
    } catch (StorageException.Corrupt e) {
      throw failure(Reason.NOT_USABLE, e, "Use another backup; nothing was changed.");
    } catch (IOException | StorageException e) {
      throw failure(
          Reason.FAILED,
          BackupException.of(backup, e),
          "Check the devices of the backup and of " + to.name() + ", and restore again.");
    }
  }

  private Restored files(BackupFolder folder, StorageCopy.Progress progress) throws IOException {
    Path directory = to.settings().directory().toAbsolutePath();
    requireEmpty(directory);
    Path fresh = directory.resolveSibling(directory.getFileName() + UNFINISHED);
    FileTree.delete(fresh);
    try {
      FileTree.createParent(fresh);
      long total = folder.manifest().bytes();
      progress.begins("copying " + (total >> MIB_BITS) + " MiB of " + backup);
      folder.copyTo(fresh, false, parts(total, progress));
      progress.begins("verifying them");
      Verification verified = verify(fresh);
      Files.deleteIfExists(directory);
      Files.move(fresh, directory, StandardCopyOption.ATOMIC_MOVE);
      FileTree.sync(directory);
      return new Restored(folder.manifest().takenAt(), verified.records(), verified.bytes());
    } finally {
      FileTree.delete(fresh);
    }
  }

  private Verification verify(Path directory) {
    Side side = new Side(to.type(), inDirectory(directory), to.name());
    return OfflineStore.verify(side, context);
  }

  private StorageSettings inDirectory(Path directory) {
    return new StorageSettings(
        directory,
        to.settings().durability(),
        to.settings().decisionRetention(),
        to.settings().retention(),
        to.settings().options());
  }

  /** Through a passing store of the backup's engine, beside the target. */
  private Restored content(BackupFolder folder, StorageCopy.Progress progress) throws IOException {
    Path directory = to.settings().directory().toAbsolutePath();
    Path scratch = directory.resolveSibling(folder.manifest().engine() + UNFINISHED);
    FileTree.delete(scratch);
    try {
      FileTree.createParent(scratch);
      long total = folder.manifest().bytes();
      progress.begins("preparing " + (total >> MIB_BITS) + " MiB of " + backup);
      folder.copyTo(scratch, true, parts(total, progress));
      Side from =
          BackupFolder.side(folder.manifest().engine(), scratch, "the backup " + backup)
              .withShard(shard);
      CopyFigures copied = new StorageCopy(from, to, true, context).run(progress);
      long records = copied.messages() + copied.holds() + copied.decisions() + copied.rows();
      return new Restored(folder.manifest().takenAt(), records, copied.messageBytes());
    } finally {
      FileTree.delete(scratch);
    }
  }

  /** Says each tenth of a copy. */
  private static LongConsumer parts(long total, StorageCopy.Progress progress) {
    long[] done = new long[1];
    return bytes -> {
      long before = done[0] * PARTS / Math.max(total, 1);
      done[0] += bytes;
      long now = done[0] * PARTS / Math.max(total, 1);
      if (now > before) {
        progress.begins("  " + now * PARTS + " %");
      }
    };
  }

  private void requireEmpty(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> entries = Files.list(directory)) {
        if (entries.findAny().isPresent()) {
          throw new StorageCopyException(
              Reason.NOT_USABLE,
              to.name() + " is not empty",
              "Stop its server and move the directory away, or name another data directory.",
              null);
        }
      }
    }
  }

  private static StorageCopyException failure(Reason reason, Exception e, String remedy) {
    return new StorageCopyException(reason, String.valueOf(e.getMessage()), remedy, e);
  }
}
