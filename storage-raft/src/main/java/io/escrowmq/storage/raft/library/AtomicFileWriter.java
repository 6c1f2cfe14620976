package io.escrowmq.storage.raft.library;

import io.escrowmq.spi.storage.Disk;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/**
 * Writes a small file atomically: after a power failure it has either the old or the new content.
 */
public final class AtomicFileWriter {

  private AtomicFileWriter() {}

  /** Replaces the file's content, creating the folder if necessary. */
  public static void write(Path file, String text) throws IOException {
    write(file, text.getBytes(StandardCharsets.UTF_8));
  }

  public static void write(Path file, byte[] content) throws IOException {
    Path absolute = file.toAbsolutePath();
    Path folder = Objects.requireNonNull(absolute.getParent());
    Disk.real().createDirectories(folder);
    Path next = absolute.resolveSibling(absolute.getFileName() + ".next");
    Files.write(next, content);
    sync(next, StandardOpenOption.WRITE);
    Files.move(next, absolute, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    sync(folder, StandardOpenOption.READ);
  }

  private static void sync(Path path, StandardOpenOption how) throws IOException {
    try (FileChannel channel = FileChannel.open(path, how)) {
      channel.force(true);
    }
  }
}
