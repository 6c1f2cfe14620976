package io.escrowmq.rocksdb.files;

import io.escrowmq.spi.storage.NativeParts;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.rocksdb.NativeLibraryLoader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads RocksDB's native library, once per process. RocksDB would extract it to the temporary
 * directory and delete it at exit, so every killed server would leave 17 MB behind. This class
 * deletes the file as soon as it is loaded.
 */
public final class RocksDbLibraryLoader {

  private static final Logger LOG = LoggerFactory.getLogger(RocksDbLibraryLoader.class);

  private RocksDbLibraryLoader() {}

  /**
   * Loads the library from a directory that only this account can read. Throws {@code Unavailable}
   * if no directory works.
   */
  public static void load() {
    load(NativeParts.folders());
  }

  /** Tries the directories in order. */
  static void load(List<Path> directories) {
    List<String> failures = new ArrayList<>();
    for (Path directory : directories) {
      try {
        loadFrom(directory);
        return;
      } catch (IOException e) {
        failures.add(directory + " cannot be written (" + e + ")");
      } catch (UnsatisfiedLinkError e) {
        failures.add(
            "cannot load a library from " + mount(directory) + " (" + e.getMessage() + ")");
      }
      LOG.debug("{}", failures.getLast());
    }
    throw StorageException.fatal(
        "cannot load RocksDB's native library from any directory: " + String.join("; ", failures),
        "Mount one of these directories without noexec, or set another one with the Java"
            + " option -Djava.io.tmpdir=DIR (MQ_JAVA_OPTS).");
  }

  private static void loadFrom(Path directory) throws IOException {
    Path folder = Files.createTempDirectory(directory, "escrowmq-rocksdb-");
    try {
      NativeLibraryLoader.getInstance().loadLibrary(folder.toString());
    } finally {
      clear(folder);
    }
  }

  /** Describes the directory with its file system, which an operator may have to remount. */
  private static String mount(Path directory) {
    try {
      return directory + ", mounted as " + Files.getFileStore(directory);
    } catch (IOException e) {
      return directory.toString();
    }
  }

  /**
   * Deletes the temporary directory, because a loaded library does not need its file. A file that
   * cannot be deleted is left in place.
   */
  private static void clear(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.toList()) {
        Files.deleteIfExists(file);
      }
      Files.deleteIfExists(folder);
    } catch (FileSystemException e) {
      LOG.debug("{} could not be deleted and is left in place", folder, e);
    }
  }
}
