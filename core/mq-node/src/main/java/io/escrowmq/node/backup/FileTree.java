package io.escrowmq.node.backup;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Operations on directory trees. */
final class FileTree {

  private FileTree() {}

  /** Creates a directory that only this account can access. */
  static void createPrivate(Path directory) throws IOException {
    boolean posix = FileSystems.getDefault().supportedFileAttributeViews().contains("posix");
    FileAttribute<?>[] permissions =
        posix
            ? new FileAttribute<?>[] {
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"))
            }
            : new FileAttribute<?>[0];
    Files.createDirectory(directory, permissions);
  }

  /** Creates the parent directories of a file. */
  static void createParent(Path file) throws IOException {
    Path parent = file.getParent();
    if (parent != null) {
      Files.createDirectories(parent);
    }
  }

  /**
   * Throws {@link StorageException.Full} if the directory's file system has less than {@code bytes}
   * of usable space.
   */
  static void requireSpace(Path directory, long bytes) throws IOException {
    long usable = Files.getFileStore(directory).getUsableSpace();
    if (usable < bytes) {
      throw new StorageException.Full(
          directory + " has only " + usable + " bytes free, but " + bytes + " are needed");
    }
  }

  /**
   * Returns the space that a copy must leave free: a tenth of the disk, because a running store on
   * the same disk rejects messages before the disk is full.
   */
  static long reserveBytes(Path directory) throws IOException {
    return Disk.real().totalBytes(directory) / 10;
  }

  /** All files, in the order of their names. */
  static List<Path> files(Path root) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      return all.filter(Files::isRegularFile).sorted().toList();
    }
  }

  /** Deletes a directory tree if it exists. Links are deleted, not followed. */
  static void delete(Path root) throws IOException {
    if (Files.exists(root)) {
      List<Path> all;
      try (Stream<Path> walk = Files.walk(root)) {
        all = walk.sorted(Comparator.reverseOrder()).toList();
      }
      for (Path path : all) {
        Files.deleteIfExists(path);
      }
    }
  }

  /** Makes all directory entries in the tree durable, including the entry of the root. */
  static void sync(Path root) throws IOException {
    List<Path> directories;
    try (Stream<Path> walk = Files.walk(root)) {
      directories = walk.filter(Files::isDirectory).sorted(Comparator.reverseOrder()).toList();
    }
    for (Path directory : directories) {
      Disk.real().forceDirectory(directory);
    }
    Path parent = root.toAbsolutePath().getParent();
    if (parent != null) {
      Disk.real().forceDirectory(parent);
    }
  }

  /** Whether a failure was caused by a lack of disk space. */
  static boolean isNoSpace(Exception e) {
    String text = String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT);
    return text.contains("no space left") || text.contains("quota exceeded");
  }
}
