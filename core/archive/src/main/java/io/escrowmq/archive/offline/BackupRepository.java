package io.escrowmq.archive.offline;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.offline.BackupInventory.Chunk;
import io.escrowmq.archive.offline.BackupInventory.FileEntry;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps backup folders in a bucket. Files are cut into chunks that are named by their content, so
 * unchanged data is uploaded once. The inventory, which lists the files and their chunks, is
 * written last and makes the backup visible. The backups of one server form a series, in which only
 * one upload may run at a time. Blocks.
 */
public record BackupRepository(Bucket bucket) {

  private static final Logger LOG = LoggerFactory.getLogger(BackupRepository.class);
  private static final int MAX_OBJECT_BYTES = 64 << 20;

  /**
   * The number of backups that are kept regardless of their age, so that a wrong clock cannot
   * delete all earlier backups.
   */
  private static final int MIN_KEPT_BACKUPS = 3;

  /** Returns the finished backups, oldest first. */
  public List<ArchivedBackup> list() {
    return bucket.listOriginals(ArchivedBackup.FOLDER).stream()
        .flatMap(it -> ArchivedBackup.of(it).stream())
        .sorted(Comparator.comparing(ArchivedBackup::takenAt))
        .toList();
  }

  /**
   * Uploads a folder under its name, and then deletes the expired backups of the series.
   *
   * @param lockMode locks the inventory and all of its chunks until the backup expires
   * @param progress receives the size of each finished chunk
   */
  public void upload(
      String series, Instant takenAt, Path folder, ObjectLock.Mode lockMode, LongConsumer progress)
      throws IOException {
    ObjectLock lock =
        lockMode == ObjectLock.Mode.OFF
            ? ObjectLock.NONE
            : bucket
                .defaultRetention()
                .strengthen(
                    new ObjectLock(
                        lockMode, takenAt.plus(ArchiveOptions.DELETION_DELAY).toEpochMilli()),
                    takenAt.toEpochMilli());
    ChunkUploader uploader =
        new ChunkUploader(bucket, chunkFolder(series), reusableChunks(series), lock);
    List<FileEntry> files = new ArrayList<>();
    try (Stream<Path> tree = Files.walk(folder)) {
      for (Path file : tree.filter(Files::isRegularFile).sorted().toList()) {
        files.add(
            new FileEntry(folder.relativize(file).toString(), uploader.upload(file, progress)));
      }
    }
    bucket.putVerified(
        ArchivedBackup.inventoryName(series, takenAt, String.valueOf(folder.getFileName())),
        new BackupInventory(files).encode(),
        lock);
    try {
      prune(series, takenAt.minus(ArchiveOptions.DELETION_DELAY));
    } catch (ArchiveException e) {
      LOG.warn(
          "old backups stay in the bucket until the next backup: {}. {}",
          e.getMessage(),
          e.remedy());
    }
  }

  /**
   * Returns the chunks that an intact inventory lists. Any other chunk may be left from an upload
   * that failed its verification.
   */
  private Set<String> reusableChunks(String series) {
    Set<String> names = new HashSet<>();
    for (ArchivedBackup backup : backupsOf(series)) {
      try {
        chunkNames(backup).forEach(names::add);
      } catch (ArchiveException e) {
        // A locked inventory cannot be deleted, so its damage must not prevent new backups.
        e.throwUnlessDamage();
        LOG.warn("the backup {} cannot be restored: {}", backup.id(), e.getMessage());
      }
    }
    return names;
  }

  private void prune(String series, Instant before) {
    List<String> newest =
        backupsOf(series).reversed().stream()
            .limit(MIN_KEPT_BACKUPS)
            .map(ArchivedBackup::id)
            .toList();
    purge(
        ArchivedBackup.FOLDER + series + "/",
        inventory ->
            ArchivedBackup.of(inventory)
                .filter(it -> it.takenAt().isBefore(before) && !newest.contains(it.id()))
                .isPresent());
    Set<String> used =
        backupsOf(series).stream().flatMap(this::chunkNames).collect(Collectors.toSet());
    purge(chunkFolder(series), chunk -> !used.contains(chunk.name()));
  }

  /** Includes objects below delete markers, and continues after an object that is still locked. */
  private void purge(String folder, Predicate<StoredObject> expired) {
    List<String> rejections = new ArrayList<>();
    for (StoredObject object : bucket.listVersions(folder).stream().filter(expired).toList()) {
      try {
        bucket.purge(object);
      } catch (ArchiveException e) {
        e.throwUnlessRejection();
        rejections.add(e.getMessage());
      }
    }
    if (!rejections.isEmpty()) {
      LOG.warn(
          "{} objects of old backups stay in the bucket until a later backup can delete them: {}",
          rejections.size(),
          rejections.getFirst());
    }
  }

  /** Returns the total size of a backup's files. */
  public long sizeBytes(ArchivedBackup backup) {
    return inventory(backup).chunks().mapToLong(Chunk::sizeBytes).sum();
  }

  /** Writes a backup's files into an empty folder, and verifies each chunk. */
  public void download(ArchivedBackup backup, Path folder, LongConsumer progress)
      throws IOException {
    Map<String, StoredObject> stored = storedChunks(backup.series());
    for (FileEntry file : inventory(backup).files()) {
      Path target = folder.resolve(file.path());
      Files.createDirectories(Objects.requireNonNull(target.getParent()));
      try (OutputStream out = Files.newOutputStream(target, StandardOpenOption.CREATE_NEW)) {
        for (Chunk chunk : file.chunks()) {
          String name = chunkFolder(backup.series()) + chunk.sha256();
          StoredObject object = stored.get(name);
          if (object == null) {
            throw ArchiveException.damaged(name, "is missing", null);
          }
          out.write(read(object, chunk::decode));
          progress.accept(chunk.sizeBytes());
        }
      }
    }
  }

  private List<ArchivedBackup> backupsOf(String series) {
    return list().stream().filter(it -> it.series().equals(series)).toList();
  }

  private Stream<String> chunkNames(ArchivedBackup backup) {
    return inventory(backup).chunks().map(it -> chunkFolder(backup.series()) + it.sha256());
  }

  private Map<String, StoredObject> storedChunks(String series) {
    return bucket.listVersions(chunkFolder(series)).stream()
        .collect(Collectors.toMap(StoredObject::name, it -> it, (newer, _) -> newer));
  }

  private BackupInventory inventory(ArchivedBackup backup) {
    return read(backup.inventory(), BackupInventory::decode);
  }

  private <T> T read(StoredObject object, Function<byte[], T> decoder) {
    return bucket.readIntact(object, version -> decode(version, decoder));
  }

  private <T> T decode(StoredObject object, Function<byte[], T> decoder) {
    try {
      return decoder.apply(bucket.getAll(object, MAX_OBJECT_BYTES));
    } catch (IllegalArgumentException e) {
      throw ArchiveException.damaged(object.name(), "is unreadable: " + e.getMessage(), e);
    }
  }

  private static String chunkFolder(String series) {
    return "backups/chunks/" + series + "/";
  }
}
