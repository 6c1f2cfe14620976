package io.escrowmq.node.backup;

import io.escrowmq.node.NodeSettings;
import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopyException;
import io.escrowmq.spi.storage.HardLinks;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.copy.CopyFailure;
import io.escrowmq.spi.storage.copy.CopyFigures;
import io.escrowmq.spi.storage.copy.CopyMark;
import io.escrowmq.spi.storage.copy.CopyStep;
import io.escrowmq.spi.storage.copy.StoreCopy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes one backup. The engine writes a snapshot into a staging directory inside the store's
 * directory, so that the snapshot can use hard links, and the files are then copied into the backup
 * folder. A database is first copied into a store of the default engine. Single-use and blocking.
 */
final class StoreBackup {

  private static final Logger log = LoggerFactory.getLogger(StoreBackup.class);

  /** The staging directory inside a store's directory, which exists only during a backup. */
  private static final String STAGE = "backup-stage";

  /**
   * The temporary directory inside the backup folder, used for the copy of a database and for
   * verification.
   */
  private static final String SCRATCH = "scratch";

  /**
   * The temporary directory inside the backup folder for the files of other servers, which the
   * store's disk may have no room for.
   */
  private static final String DOWNLOADS = "downloads";

  private final BackupSource source;
  private final Path folder;
  private final StorageContext context;
  private final BackupProgress progress;
  private final boolean temporary;
  private long totalMessages;

  /** The running store to back up: its engine's id, its directory, and its snapshots. */
  record BackupSource(String engine, Path directory, Snapshots snapshots) {}

  /**
   * Creates a backup without starting it. The folder must not exist; a missing parent is created.
   *
   * @param temporary whether the folder is deleted after an upload, and so may share files with the
   *     store
   */
  StoreBackup(
      BackupSource source,
      Path folder,
      StorageContext context,
      BackupProgress progress,
      boolean temporary) {
    this.temporary = temporary;
    this.source = source;
    this.folder = folder;
    this.context = context;
    this.progress = progress;
  }

  /** Deletes the staging directory that a killed server left in its store's directory. */
  static void clean(Path store) throws IOException {
    FileTree.delete(store.resolve(STAGE));
  }

  /**
   * Makes the backup, and deletes it on failure. For {@code verify}, see {@link
   * BackupManager#begin}.
   */
  BackupManifest run(boolean verify) {
    boolean done = false;
    try {
      createFolder();
      try {
        BackupManifest.begin(folder);
        BackupManifest made = write();
        if (verify) {
          verify(made);
        }
        made.write(folder);
        done = true;
        return made;
      } finally {
        if (!done) {
          remove();
        }
      }
    } catch (IOException | StorageException | CopyFailure | StorageCopyException e) {
      throw BackupException.of(folder, e);
    }
  }

  private void createFolder() throws IOException {
    Path above = folder.toAbsolutePath().getParent();
    if (above != null && !Files.exists(above)) {
      FileTree.createParent(above);
      FileTree.createPrivate(above);
    }
    FileTree.createPrivate(folder);
  }

  private void remove() {
    try {
      FileTree.delete(folder);
    } catch (IOException e) {
      log.warn("could not delete the unfinished backup {}: delete it manually", folder, e);
    }
  }

  private BackupManifest write() throws IOException {
    Instant takenAt = Instant.ofEpochMilli(context.time().nowMs());
    progress.progress(BackupStep.SNAPSHOT, 0, 1);
    List<BackupFile> files =
        switch (source.snapshots()) {
          case Snapshots.OfFiles store -> ofFiles(store, source.directory(), temporary);
          case Snapshots.OfReads database -> ofReads(database);
        };
    String engine =
        source.snapshots() instanceof Snapshots.OfFiles
            ? source.engine()
            : NodeSettings.DEFAULT_STORAGE_TYPE;
    return new BackupManifest(engine, takenAt, files);
  }

  /** With {@code mayShare}, the backup may have hard links to the files of the store. */
  private List<BackupFile> ofFiles(Snapshots.OfFiles store, Path directory, boolean mayShare)
      throws IOException {
    clean(directory);
    Path stage = directory.resolve(STAGE);
    Path downloads = folder.resolve(DOWNLOADS);
    try {
      Set<Path> finished =
          store.write(
              stage, downloads, (done, total) -> progress.progress(BackupStep.FILES, done, total));
      SortedMap<Path, Path> staged = new TreeMap<>();
      for (Path root : Files.exists(downloads) ? List.of(stage, downloads) : List.of(stage)) {
        FileTree.files(root).forEach(file -> staged.put(root.relativize(file), file));
      }
      return transferFiles(staged, finished, mayShare);
    } finally {
      clean(directory);
      FileTree.delete(downloads);
    }
  }

  private List<BackupFile> ofReads(Snapshots.OfReads database) throws IOException {
    Path scratch = folder.resolve(SCRATCH);
    String engine = NodeSettings.DEFAULT_STORAGE_TYPE;
    try (Storage copy =
        OfflineStore.open(
            BackupFolder.location(engine, scratch, engine + " in " + scratch), context)) {
      CopyFigures _ =
          database.read(view -> new StoreCopy(view, copy, this::copied).run("a running server"));
      CopyMark.clear(copy);
      if (!(copy.snapshots().orElse(null) instanceof Snapshots.OfFiles files)) {
        throw new IllegalStateException("the engine " + engine + " has no files to back up");
      }
      return ofFiles(files, scratch, true);
    } finally {
      FileTree.delete(scratch);
    }
  }

  /**
   * The steps after the messages repeat the last report, because only a report can abort the
   * backup.
   */
  private void copied(CopyStep step, long done, long total) {
    if (step == CopyStep.MESSAGES) {
      totalMessages = total;
    }
    progress.progress(
        BackupStep.MESSAGES, step == CopyStep.MESSAGES ? done : totalMessages, totalMessages);
  }

  /** {@code staged} has the files by their names in the backup. */
  private List<BackupFile> transferFiles(
      SortedMap<Path, Path> staged, Set<Path> finished, boolean mayShare) throws IOException {
    long total = 0;
    for (Path file : staged.values()) {
      total += Files.size(file);
    }
    ProgressCounter progressCounter = new ProgressCounter(BackupStep.FILES, total);
    ChecksummingCopier copies = new ChecksummingCopier(progressCounter::add);
    List<BackupFile> files = new ArrayList<>();
    for (Map.Entry<Path, Path> entry : staged.entrySet()) {
      Path name = entry.getKey();
      Path file = entry.getValue();
      Path target = BackupFolder.store(folder).resolve(name);
      FileTree.createParent(target);
      long bytes = Files.size(file);
      boolean immutable = finished.contains(file);
      files.add(
          new BackupFile(
              name.toString().replace('\\', '/'),
              bytes,
              linkOrCopy(file, target, immutable, mayShare, progressCounter, copies),
              immutable));
    }
    FileTree.sync(BackupFolder.store(folder));
    return files;
  }

  /**
   * Links or copies a file and returns its checksum. Returns empty for a linked immutable file,
   * which has its own checksums and need not be read.
   */
  private OptionalLong linkOrCopy(
      Path file,
      Path target,
      boolean finished,
      boolean mayShare,
      ProgressCounter progressCounter,
      ChecksummingCopier copies)
      throws IOException {
    if ((!mayShare && HardLinks.isShared(file)) || !HardLinks.link(file, target)) {
      boolean sameDisk = Files.getFileStore(folder).equals(Files.getFileStore(file));
      FileTree.requireSpace(
          folder, progressCounter.remaining() + (sameDisk ? FileTree.reserveBytes(folder) : 0));
      return OptionalLong.of(copies.copy(file, target));
    }
    if (finished) {
      progressCounter.add(Files.size(file));
      return OptionalLong.empty();
    }
    return OptionalLong.of(copies.sync(target));
  }

  private void verify(BackupManifest made) throws IOException {
    ProgressCounter progressCounter = new ProgressCounter(BackupStep.VERIFICATION, made.bytes());
    new BackupFolder(folder, made).verify(folder.resolve(SCRATCH), context, progressCounter::add);
  }

  /** Counts and reports the bytes of one step. */
  private final class ProgressCounter {
    private final BackupStep step;
    private final long total;
    private long done;

    private ProgressCounter(BackupStep step, long total) {
      this.step = step;
      this.total = total;
      add(0);
    }

    private void add(long bytes) {
      done += bytes;
      progress.progress(step, done, total);
    }

    private long remaining() {
      return total - done;
    }
  }
}
