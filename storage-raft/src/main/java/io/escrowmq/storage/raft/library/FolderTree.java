package io.escrowmq.storage.raft.library;

import io.escrowmq.spi.storage.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Recursive operations on folders. */
public final class FolderTree {

  private FolderTree() {}

  /** Deletes the folder and its contents. Does nothing if the folder does not exist. */
  public static void delete(Path folder) throws IOException {
    if (Files.exists(folder)) {
      for (Path path : contentsFirst(folder)) {
        Files.delete(path);
      }
    }
  }

  /**
   * Makes the folder's files and directory entries durable, but not the folder's own entry in its
   * parent.
   */
  public static void sync(Path folder) throws IOException {
    for (Path path : contentsFirst(folder)) {
      if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
        Disk.real().forceDirectory(path);
      } else {
        syncFile(path);
      }
    }
  }

  /** Renames a folder within its parent, atomically and durably. */
  public static void rename(Path folder, Path newName) throws IOException {
    Disk.real().rename(folder, newName);
    Disk.real().forceDirectory(Objects.requireNonNull(newName.toAbsolutePath().getParent()));
  }

  private static void syncFile(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /** Lists the folder and everything below it, each folder after its contents. */
  private static List<Path> contentsFirst(Path folder) throws IOException {
    try (Stream<Path> paths = Files.walk(folder)) {
      return paths.toList().reversed();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** Returns the sizes of the folder's files in bytes, by relative path with forward slashes. */
  public static Map<String, Long> sizes(Path folder) throws IOException {
    Map<String, Long> sizes = new TreeMap<>();
    for (Path path : contentsFirst(folder)) {
      if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
        sizes.put(folder.relativize(path).toString().replace('\\', '/'), Files.size(path));
      }
    }
    return sizes;
  }
}
