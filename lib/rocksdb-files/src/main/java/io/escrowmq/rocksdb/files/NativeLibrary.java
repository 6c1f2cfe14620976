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
 * Loads the library's native part, once for each process. The library would unpack it into the
 * temporary directory and delete it when the process ends, so that every killed server left 17 MB
 * there; here the file is deleted as soon as it is loaded.
 */
public final class NativeLibrary {

  private static final Logger LOG = LoggerFactory.getLogger(NativeLibrary.class);

  private NativeLibrary() {}

  /**
   * Loads it from a folder that only this account can read; {@code Unavailable} if none will do.
   */
  public static void load() {
    load(NativeParts.folders());
  }

  /** Tries these folders in their order. */
  static void load(List<Path> places) {
    List<String> refusals = new ArrayList<>();
    for (Path place : places) {
      try {
        loadFrom(place);
        return;
      } catch (IOException e) {
        refusals.add(place + " cannot be written (" + e + ")");
      } catch (UnsatisfiedLinkError e) {
        refusals.add("no program runs from " + mount(place) + " (" + e.getMessage() + ")");
      }
      LOG.debug("{}", refusals.getLast());
    }
    throw StorageException.fatal(
        "the native part of RocksDB can be loaded from no folder: " + String.join("; ", refusals),
        "Mount one of them without noexec, or name another folder by the Java option"
            + " -Djava.io.tmpdir=DIR (MQ_JAVA_OPTS).");
  }

  private static void loadFrom(Path place) throws IOException {
    Path folder = Files.createTempDirectory(place, "escrowmq-rocksdb-");
    try {
      NativeLibraryLoader.getInstance().loadLibrary(folder.toString());
    } finally {
      clear(folder);
    }
  }

  /** The folder with its file system, which an operator has to mount in another way. */
  private static String mount(Path place) {
    try {
      return place + ", mounted as " + Files.getFileStore(place);
    } catch (IOException e) {
      return place.toString();
    }
  }

  /** What is loaded stays in memory without its file; where it may not be deleted, it stays. */
  private static void clear(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.toList()) {
        Files.deleteIfExists(file);
      }
      Files.deleteIfExists(folder);
    } catch (FileSystemException e) {
      LOG.debug("{} stays until somebody deletes it", folder, e);
    }
  }
}
