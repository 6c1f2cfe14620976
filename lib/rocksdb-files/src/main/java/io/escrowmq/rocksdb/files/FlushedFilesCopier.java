package io.escrowmq.rocksdb.files;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.escrowmq.spi.storage.HardLinks;
import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Copies the flushed files of an open database, without the memtables. RocksDB's own {@code
 * Checkpoint} flushes first, but a database without a write-ahead log must choose the moment of
 * each flush itself.
 */
public final class FlushedFilesCopier {

  private static final String CURRENT = "CURRENT";
  private static final String MANIFEST = "MANIFEST-";

  private FlushedFilesCopier() {}

  /** Creates a database from the flushed files, with hard links to the immutable ones. */
  public static void link(RocksDB database, Path copy) throws RocksDBException, IOException {
    Path directory = Path.of(database.getName());
    Files.createDirectories(copy);
    database.disableFileDeletions();
    try {
      RocksDB.LiveFiles live = database.getLiveFiles(false);
      for (String path : live.files) {
        String name = path.substring(path.lastIndexOf('/') + 1);
        if (name.startsWith(MANIFEST)) {
          copy(directory.resolve(name), copy.resolve(name), live.manifestFileSize);
          Files.writeString(copy.resolve(CURRENT), name + "\n", US_ASCII);
        } else if (!name.equals(CURRENT)) {
          HardLinks.linkOrCopy(directory.resolve(name), copy.resolve(name));
        }
      }
    } finally {
      database.enableFileDeletions();
    }
  }

  /**
   * Copies only a prefix of the manifest, because later entries refer to files that are not in the
   * copy.
   */
  private static void copy(Path manifest, Path copy, long bytes) throws IOException {
    try (FileChannel from = FileChannel.open(manifest, StandardOpenOption.READ);
        FileChannel to =
            FileChannel.open(copy, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      long at = 0;
      while (at < bytes) {
        long count = from.transferTo(at, bytes - at, to);
        if (count <= 0) {
          throw new EOFException(
              manifest + " ends at byte " + at + ", but its expected size is " + bytes);
        }
        at += count;
      }
    }
  }
}
