package io.escrowmq.archive.offline;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.format.ObjectChecksums;
import io.escrowmq.archive.offline.BackupInventory.Chunk;
import io.escrowmq.codec.ZlibCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.zip.Adler32;

/**
 * Stores the chunks of one backup. A chunk of an earlier backup is reused, and gets the new
 * backup's lock. Single-use; blocks.
 */
final class ChunkUploader {

  private final Bucket bucket;
  private final String folder;
  private final ObjectLock lock;
  private final Map<String, List<StoredObject>> reusableVersions;
  private final Set<String> finished = new HashSet<>();

  ChunkUploader(Bucket bucket, String folder, Set<String> reusableNames, ObjectLock lock) {
    this.bucket = bucket;
    this.folder = folder;
    this.lock = lock;
    this.reusableVersions =
        bucket.list(folder).stream()
            .filter(it -> reusableNames.contains(it.name()))
            .collect(Collectors.groupingBy(StoredObject::name));
  }

  List<Chunk> upload(Path file, LongConsumer progress) throws IOException {
    List<Chunk> chunks = new ArrayList<>();
    try (InputStream in = Files.newInputStream(file)) {
      byte[] plain = in.readNBytes(BackupInventory.MAX_CHUNK_BYTES);
      while (plain.length > 0) {
        Chunk chunk = new Chunk(ObjectChecksums.sha256(plain), plain.length);
        String name = folder + chunk.sha256();
        if (finished.add(name) && !reuse(name, chunk, plain)) {
          bucket.putVerified(name, ZlibCodec.compress(plain), lock);
        }
        chunks.add(chunk);
        progress.accept(plain.length);
        plain = in.readNBytes(BackupInventory.MAX_CHUNK_BYTES);
      }
    }
    return chunks;
  }

  /**
   * A single version was verified by its upload, but may be an incomplete copy. Of several, only
   * the content shows the right one.
   */
  private boolean reuse(String name, Chunk chunk, byte[] plain) {
    List<StoredObject> versions = reusableVersions.getOrDefault(name, List.of());
    return versions.stream()
        .filter(it -> isComplete(it, plain) && (versions.size() == 1 || isIntact(it, chunk)))
        .anyMatch(this::extendLock);
  }

  /** Reads only the Adler-32 checksum with which a zlib stream ends (source: RFC 1950). */
  private boolean isComplete(StoredObject version, byte[] plain) {
    Adler32 checksum = new Adler32();
    checksum.update(plain);
    long position = version.sizeBytes() - Integer.BYTES;
    try {
      return position > 0
          && ByteBuffer.wrap(bucket.get(version, position, Integer.BYTES)).getInt()
              == (int) checksum.getValue();
    } catch (ArchiveException e) {
      if (!e.isRejection()) {
        e.throwUnlessDamage();
      }
      return false;
    }
  }

  private boolean isIntact(StoredObject version, Chunk chunk) {
    try {
      byte[] _ = chunk.decode(bucket.getAll(version, 2 * BackupInventory.MAX_CHUNK_BYTES));
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    } catch (ArchiveException e) {
      e.throwUnlessDamage();
      return false;
    }
  }

  /** Returns false if the bucket rejects the lock, so that the chunk needs a new version. */
  private boolean extendLock(StoredObject version) {
    try {
      if (lock.mode() != ObjectLock.Mode.OFF) {
        bucket.lock(version, lock);
      }
      return true;
    } catch (ArchiveException e) {
      e.throwUnlessRejection();
      return false;
    }
  }
}
