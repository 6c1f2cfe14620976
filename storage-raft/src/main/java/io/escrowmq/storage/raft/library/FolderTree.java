package io.escrowmq.storage.raft.library;

import io.escrowmq.spi.storage.Disk;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Recursive operations on folders. */
public final class FolderTree {

  private FolderTree() {}

  /** Deletes the folder and its contents. Does nothing if the folder does not exist. */
  public static void delete(Path folder) throws IOException {
    if (Files.exists(folder)) {
      visit(folder, Files::delete, Files::delete);
    }
  }

  /**
   * Makes the folder's files and directory entries durable, but not the folder's own entry in its
   * parent.
   */
  public static void sync(Path folder) throws IOException {
    visit(folder, FolderTree::syncFile, Disk.real()::forceDirectory);
  }

  private static void syncFile(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  @FunctionalInterface
  private interface Action {
    void on(Path path) throws IOException;
  }

  /** Visits each folder after its contents. */
  private static void visit(Path folder, Action onFile, Action onFolder) throws IOException {
    Files.walkFileTree(
        folder,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            onFile.on(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path visited, @Nullable IOException failure)
              throws IOException {
            if (failure != null) {
              throw failure;
            }
            onFolder.on(visited);
            return FileVisitResult.CONTINUE;
          }
        });
  }

  /** Returns the sizes of the folder's files in bytes, by relative path with forward slashes. */
  public static Map<String, Long> sizes(Path folder) throws IOException {
    Map<String, Long> sizes = new TreeMap<>();
    Files.walkFileTree(
        folder,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            String name = folder.relativize(file).toString().replace('\\', '/');
            sizes.put(name, attributes.size());
            return FileVisitResult.CONTINUE;
          }
        });
    return sizes;
  }
}
