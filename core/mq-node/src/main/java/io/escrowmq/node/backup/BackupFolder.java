package io.escrowmq.node.backup;

import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopy.StoreLocation;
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

/** A backup on disk. Opening a store changes its files, so stores are opened only on copies. */
record BackupFolder(Path folder, BackupManifest manifest) {

  private static final String STORE = "store";

  private static final Duration UNLIMITED_RETENTION = Duration.ofDays(36_500);

  /** Opens a usable backup. Throws if the backup is missing, unfinished or damaged. */
  static BackupFolder open(Path folder) throws IOException {
    return new BackupFolder(
        folder,
        BackupManifest.read(folder)
            .orElseThrow(() ->
                new BackupException(
                    BackupException.Reason.DAMAGED,
                    "the backup " + folder + " was not finished",
                    "Use another backup, and delete this folder.")));
  }

  /** Returns the directory that contains a backup's store files. */
  static Path store(Path folder) {
    return folder.resolve(STORE);
  }

  /** Returns the shards of a shared store; empty for a single-server store. */
  List<Integer> shards() {
    return OfflineStore.shards(location(manifest.engine(), store(folder), "the backup " + folder));
  }

  /** Returns the location of a file-based store, with retention disabled. */
  static StoreLocation location(String engine, Path directory, String name) {
    StorageSettings settings =
        StorageSettings.defaults(directory)
            .withRetention(new RetentionPolicy(UNLIMITED_RETENTION, Long.MAX_VALUE));
    return new StoreLocation(engine, settings, name);
  }

  /**
   * Copies the backup's files into the new directory {@code target}, on which a store can then be
   * opened. With {@code links}, immutable files are hard-linked, which is suitable only for a
   * temporary copy. Throws {@code Corrupt} if a file is missing or does not match the manifest.
   */
  void copyTo(Path target, boolean links, LongConsumer progress) throws IOException {
    ChecksummingCopier copies = new ChecksummingCopier(progress);
    FileTree.createPrivate(target);
    long copied = 0;
    for (BackupFile file : manifest.files()) {
      copied += links && file.finished() ? 0 : file.bytes();
    }
    FileTree.requireSpace(target, copied + FileTree.reserveBytes(target));
    for (BackupFile file : manifest.files()) {
      Path from = store(folder).resolve(file.name());
      Path to = target.resolve(file.name());
      FileTree.createParent(to);
      if (sizeOf(from) != file.bytes()) {
        throw damaged(from, "does not have the expected size of " + file.bytes() + " bytes");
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

  /**
   * Opens a store on a temporary copy in {@code scratch} and reads all its data. Throws if the data
   * is damaged.
   */
  void verify(Path scratch, StorageContext context, LongConsumer progress) throws IOException {
    try {
      copyTo(scratch, true, progress);
      StoreLocation storeLocation = location(manifest.engine(), scratch, "the backup " + folder);
      var _ = OfflineStore.verify(storeLocation, context);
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
