package io.escrowmq.spi.storage.testkit;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Makes the next files of a RocksDB directory run out of space, without special privileges. The
 * file names that RocksDB will use next are created in advance, as symbolic links to {@code
 * /dev/full} (Linux only).
 */
public record FullFiles(Path database) {

  private static final Path FULL = Path.of("/dev/full");
  private static final Pattern NUMBER = Pattern.compile("(?:MANIFEST-|OPTIONS-)?(\\d+)(?:\\..*)?");

  /**
   * Makes writes to the given number of upcoming data files fail for lack of space. Later files are
   * not affected.
   */
  public void fill(int files) throws IOException {
    long next = lastNumber() + 1;
    for (long number = next; number < next + files; number++) {
      Path name = database.resolve(String.format(Locale.ROOT, "%06d.sst", number));
      try {
        Files.createSymbolicLink(name, FULL);
      } catch (FileAlreadyExistsException taken) {
        // The link already exists, or RocksDB has just created this file. Its next file will hit a
        // link.
      }
    }
  }

  /** Removes the links, so that writes succeed again. */
  public void free() throws IOException {
    for (Path file : files()) {
      if (Files.isSymbolicLink(file)) {
        Files.deleteIfExists(file);
      }
    }
  }

  private long lastNumber() throws IOException {
    return files().stream()
        .filter(file -> !Files.isSymbolicLink(file))
        .map(file -> NUMBER.matcher(file.getFileName().toString()))
        .filter(Matcher::matches)
        .mapToLong(number -> Long.parseLong(number.group(1)))
        .max()
        .orElse(0);
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(database)) {
      return files.toList();
    }
  }
}
