package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.testkit.FullFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * A disk that a test can fill up while a store uses it. If this process may mount (as root, on
 * Linux), the disk is a separate in-memory file system. Otherwise, only the next files of embedded
 * databases run out of space; see {@link FullFiles}. Not thread-safe.
 *
 * @param root the directory in which a store can be placed
 * @param isSeparateFileSystem whether the disk is a separate file system
 */
record SmallDisk(Path root, boolean isSeparateFileSystem) implements AutoCloseable {

  private static final int SIZE_MB = 192;
  private static final int BLOCK_BYTES = 64 * 1024;
  private static final int MAX_FREE_BYTES = 4 * 1024 * 1024;

  /** Creates an empty disk in the given directory, which must exist. */
  static SmallDisk create(Path root) throws IOException {
    boolean mounted =
        isSuccess("mount", "-t", "tmpfs", "-o", "size=" + SIZE_MB + "m", "tmpfs", root.toString());
    return new SmallDisk(root, mounted);
  }

  /** Fills the disk, leaving at most a few megabytes and often no space at all. */
  void fill(Random random) throws IOException {
    if (!isSeparateFileSystem) {
      for (Path database : databases()) {
        new FullFiles(database).fill(1 + random.nextInt(200));
      }
      return;
    }
    long left = Math.max(random.nextInt(2 * MAX_FREE_BYTES) - MAX_FREE_BYTES, 0);
    byte[] block = new byte[BLOCK_BYTES];
    try (RandomAccessFile filler = new RandomAccessFile(filler().toFile(), "rw")) {
      filler.seek(filler.length());
      while (root.toFile().getUsableSpace() > left) {
        filler.write(block);
      }
    } catch (IOException e) {
      // Detect a full disk by the error text, not by the free space. The store deletes the files of
      // a failed flush, so there may be free space again by now.
      if (!String.valueOf(e.getMessage()).contains("No space left")) {
        throw e;
      }
    }
  }

  void free() throws IOException {
    Files.deleteIfExists(filler());
    if (!isSeparateFileSystem) {
      for (Path database : databases()) {
        new FullFiles(database).free();
      }
    }
  }

  @Override
  public void close() throws IOException {
    if (isSeparateFileSystem && !isSuccess("umount", "-l", root.toString())) {
      throw new IOException("cannot unmount " + root);
    }
  }

  private Path filler() {
    return root.resolve("filler");
  }

  private List<Path> databases() throws IOException {
    List<Path> found = new ArrayList<>();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (file.endsWith("CURRENT")) {
              found.add(file.getParent());
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException gone) {
            return FileVisitResult.CONTINUE;
          }
        });
    return found;
  }

  private static boolean isSuccess(String... command) throws IOException {
    try {
      return new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start()
              .waitFor()
          == 0;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted during " + String.join(" ", command), e);
    }
  }
}
