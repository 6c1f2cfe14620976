package io.escrowmq.node.backup;

import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopy.Side;
import io.escrowmq.spi.storage.HardLinks;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * A backup as it lies there. Its files may belong to a running store as well: nobody opens them,
 * stores are opened on copies.
 */
record BackupFolder(Path folder, BackupManifest manifest) {

  private static final String STORE = "store";

  /** A tenth of a disk stays free. */
  private static final int SPARE = 10;

  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  /** A backup that can be used; throws if there is none, or it is unfinished or damaged. */
  static BackupFolder open(Path folder) throws IOException {
    return new BackupFolder(
        folder,
        BackupManifest.read(folder)
            .orElseThrow(() ->
                new BackupException(
                    BackupException.Reason.DAMAGED,
                    "the backup " + folder + " was not finished",
                    "Use another one, and delete this folder.")));
  }

  /** Where a backup has its files. */
  static Path store(Path folder) {
    return folder.resolve(STORE);
  }

  /** The shards of a store that several servers share; empty for a store of one. */
  List<Integer> shards() {
    return OfflineStore.shards(side(manifest.engine(), store(folder), "the backup " + folder));
  }

  /** A store of files as a command opens it: it forgets nothing. */
  static Side side(String engine, Path directory, String name) {
    StorageSettings settings =
        StorageSettings.defaults(directory)
            .withRetention(new RetentionPolicy(FOR_EVER, Long.MAX_VALUE));
    return new Side(engine, settings, name);
  }

  /**
   * Makes a directory that a store can be opened on, with {@code links} to files that never change
   * if it is only for a moment. Throws {@code Corrupt} if a file is missing or does not match.
   */
  void copyTo(Path target, boolean links, LongConsumer progress) throws IOException {
    CheckedCopy copies = new CheckedCopy(progress);
    FileTree.createClosed(target);
    long copied = 0;
    for (BackupFile file : manifest.files()) {
      copied += links && file.finished() ? 0 : file.bytes();
    }
    // A store begins to refuse messages before its disk is full, and one may be running there.
    FileTree.requireRoom(target, copied + Files.getFileStore(target).getTotalSpace() / SPARE);
    for (BackupFile file : manifest.files()) {
      Path from = store(folder).resolve(file.name());
      Path to = target.resolve(file.name());
      FileTree.createParent(to);
      if (sizeOf(from) != file.bytes()) {
        throw damaged(from, "has another length than its " + file.bytes() + " bytes");
      }
      if (links && file.finished() && HardLinks.link(from, to)) {
        progress.accept(file.bytes());
        continue;
      }
      long checksum = copies.copy(from, to);
      if (file.checksum().orElse(checksum) != checksum) {
        throw damaged(from, "does not match its checksum");
      }
    }
    FileTree.sync(target);
  }

  /** Opens a store on a passing copy in {@code scratch}, and reads all; throws if it is damaged. */
  void verify(Path scratch, StorageContext context, LongConsumer progress) throws IOException {
    try {
      copyTo(scratch, true, progress);
      Side side = side(manifest.engine(), scratch, "the backup " + folder);
      var _ = OfflineStore.verify(side, context);
    } finally {
      FileTree.delete(scratch);
    }
  }

  private static long sizeOf(Path file) throws IOException {
    try {
      return Files.size(file);
    } catch (NoSuchFileException e) {
      throw new StorageException.Corrupt(file + " is missing", e);
    }
  }

  private static StorageException damaged(Path file, String how) {
    return new StorageException.Corrupt(file + " " + how);
  }
}
