package io.escrowmq.archive.offline;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.format.ObjectChecksums;
import io.escrowmq.archive.offline.BackupInventory.Chunk;
import io.escrowmq.archive.offline.BackupInventory.FileEntry;
import io.escrowmq.codec.ZlibCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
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
    return bucket.list(ArchivedBackup.FOLDER).stream()
        .flatMap(it -> ArchivedBackup.of(it).stream())
        .sorted(Comparator.comparing(ArchivedBackup::takenAt))
        .toList();
  }

  /**
   * Uploads a folder under its name, and then deletes the expired backups of the series.
   *
   * @param progress receives the size of each finished chunk
   */
  public void upload(String series, Instant takenAt, Path folder, LongConsumer progress)
      throws IOException {
    // Only chunks that an inventory lists are reused. Any other chunk may be left from an upload
    // that failed its verification.
    Set<String> reusable = usedChunks(series);
    reusable.retainAll(storedChunks(series).keySet());
    List<FileEntry> files = new ArrayList<>();
    try (Stream<Path> tree = Files.walk(folder)) {
      for (Path file : tree.filter(Files::isRegularFile).sorted().toList()) {
        files.add(
            new FileEntry(
                folder.relativize(file).toString(), uploadFile(series, file, reusable, progress)));
      }
    }
    bucket.putVerified(
        ArchivedBackup.inventoryName(series, takenAt, String.valueOf(folder.getFileName())),
        new BackupInventory(files).encode(),
        ObjectLock.NONE);
    try {
      prune(series, takenAt.minus(ArchiveOptions.DELETION_DELAY));
    } catch (ArchiveException e) {
      LOG.warn(
          "old backups stay in the bucket until the next backup: {}. {}",
          e.getMessage(),
          e.remedy());
    }
  }

  private List<Chunk> uploadFile(
      String series, Path file, Set<String> reusable, LongConsumer progress) throws IOException {
    List<Chunk> chunks = new ArrayList<>();
    try (InputStream in = Files.newInputStream(file)) {
      byte[] plain = in.readNBytes(BackupInventory.MAX_CHUNK_BYTES);
      while (plain.length > 0) {
        Chunk chunk = new Chunk(ObjectChecksums.sha256(plain), plain.length);
        String name = chunkFolder(series) + chunk.sha256();
        if (reusable.add(name)) {
          bucket.putVerified(name, ZlibCodec.compress(plain), ObjectLock.NONE);
        }
        chunks.add(chunk);
        progress.accept(plain.length);
        plain = in.readNBytes(BackupInventory.MAX_CHUNK_BYTES);
      }
    }
    return chunks;
  }

  private void prune(String series, Instant before) {
    backupsOf(series).reversed().stream()
        .skip(MIN_KEPT_BACKUPS)
        .filter(it -> it.takenAt().isBefore(before))
        .forEach(it -> bucket.delete(it.inventory()));
    Set<String> used = usedChunks(series);
    bucket.list(chunkFolder(series)).stream()
        .filter(it -> !used.contains(it.name()))
        .forEach(bucket::delete);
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
          out.write(read(object, bytes -> verified(chunk, bytes)));
          progress.accept(chunk.sizeBytes());
        }
      }
    }
  }

  private static byte[] verified(Chunk chunk, byte[] stored) {
    byte[] plain = ZlibCodec.decompress(ByteBuffer.wrap(stored), chunk.sizeBytes());
    if (!ObjectChecksums.sha256(plain).equals(chunk.sha256())) {
      throw new IllegalArgumentException("the chunk does not match its SHA-256");
    }
    return plain;
  }

  private List<ArchivedBackup> backupsOf(String series) {
    return list().stream().filter(it -> it.series().equals(series)).toList();
  }

  private Set<String> usedChunks(String series) {
    return backupsOf(series).stream()
        .flatMap(it -> inventory(it).chunks())
        .map(it -> chunkFolder(series) + it.sha256())
        .collect(Collectors.toCollection(HashSet::new));
  }

  private Map<String, StoredObject> storedChunks(String series) {
    return bucket.list(chunkFolder(series)).stream()
        .collect(Collectors.toMap(StoredObject::name, it -> it, (newer, _) -> newer));
  }

  private BackupInventory inventory(ArchivedBackup backup) {
    return read(backup.inventory(), BackupInventory::decode);
  }

  private <T> T read(StoredObject object, Function<byte[], T> decoder) {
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
