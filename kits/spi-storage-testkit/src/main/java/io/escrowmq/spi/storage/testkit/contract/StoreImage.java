package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A copy of the files of a store as a crash would leave them, taken while the engine is idle.
 *
 * @param directory the directory of the copy
 * @param logs the content of each log file, by its path relative to the directory
 */
record StoreImage(Path directory, Map<Path, byte[]> logs) {

  static StoreImage take(EngineUnderTest engine, Path store, Path copy) throws IOException {
    copyTree(store, copy);
    Map<Path, byte[]> logs = new LinkedHashMap<>();
    for (Path log : engine.logFiles(store)) {
      Path name = store.relativize(log);
      logs.put(name, Files.readAllBytes(copy.resolve(name)));
    }
    return new StoreImage(copy, logs);
  }

  /** Creates a fresh copy of this image, which a test can corrupt and open. */
  Path restoreTo(Path target) throws IOException {
    deleteTree(target);
    copyTree(directory, target);
    return target;
  }

  /** Returns the bytes that were written between this image and a later one. */
  Change changeTo(StoreImage later) {
    List<Change> changes = new ArrayList<>();
    later.logs.forEach((name, now) -> {
      byte[] was = logs.getOrDefault(name, new byte[0]);
      change(name, was, now).ifPresent(changes::add);
    });
    if (changes.size() > 1) {
      // A file that was preallocated in the meantime holds no record yet.
      changes.removeIf(change -> !logs.containsKey(change.file()));
    }
    if (changes.size() != 1) {
      throw new AssertionError(
          "expected one record in one log file, but found these changes: " + changes);
    }
    return changes.getFirst();
  }

  private static Optional<Change> change(Path name, byte[] was, byte[] now) {
    int from = Arrays.mismatch(was, now);
    if (from < 0) {
      return Optional.empty();
    }
    int to = now.length;
    while (to > from
        && to <= was.length
        && was.length == now.length
        && was[to - 1] == now[to - 1]) {
      to--;
    }
    return Optional.of(new Change(name, from, Bytes.wrap(Arrays.copyOfRange(now, from, to))));
  }

  static void deleteTree(Path root) throws IOException {
    if (!Files.exists(root)) {
      return;
    }
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.sorted(java.util.Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }

  /** Copies a directory recursively, skipping files that are deleted concurrently. */
  static void copyTree(Path from, Path to) throws IOException {
    Files.walkFileTree(
        from,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes)
              throws IOException {
            Files.createDirectories(to.resolve(from.relativize(folder)));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            try {
              Files.copy(
                  file, to.resolve(from.relativize(file)), StandardCopyOption.REPLACE_EXISTING);
            } catch (NoSuchFileException e) {
              return visitFileFailed(file, e);
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure)
              throws IOException {
            if (failure instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw failure;
          }
        });
  }

  /** A range of bytes in a log file. The path is relative to the store's directory. */
  record Change(Path file, int from, Bytes content) {

    int length() {
      return content.size();
    }

    @Override
    public String toString() {
      return file + "[" + from + ".." + (from + length()) + ")";
    }
  }
}
