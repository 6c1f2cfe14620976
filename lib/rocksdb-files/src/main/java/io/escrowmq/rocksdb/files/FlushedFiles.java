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
 * The files of an open database as they are, without what is only in memory. The library's own
 * {@code Checkpoint} writes memory to files first: at a moment that a database without a
 * write-ahead log must choose itself.
 */
public final class FlushedFiles {

  private static final String CURRENT = "CURRENT";
  private static final String MANIFEST = "MANIFEST-";

  private FlushedFiles() {}

  /** Makes a database of them, with links to those that never change. */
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

  /** What the manifest says later is about files that are not there. */
  private static void copy(Path manifest, Path copy, long bytes) throws IOException {
    try (FileChannel from = FileChannel.open(manifest, StandardOpenOption.READ);
        FileChannel to =
            FileChannel.open(copy, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      long at = 0;
      while (at < bytes) {
        long count = from.transferTo(at, bytes - at, to);
        if (count <= 0) {
          throw new EOFException(manifest + " ends at " + at + ", it should have " + bytes);
        }
        at += count;
      }
    }
  }
}
