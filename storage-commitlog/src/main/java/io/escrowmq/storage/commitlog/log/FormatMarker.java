package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Records the format version of a store, which covers its segments, records and views.
 *
 * <p>Servers that predate format version 3 do not check the version, and would report newer data as
 * damage. The marker is therefore a directory that is named like a segment file and sorts before
 * all segments. Such a server fails to open the marker before it changes anything, and its error
 * shows the marker's name, which asks for a newer server.
 */
final class FormatMarker {

  /** The newest format that this server reads, and the format that it writes. */
  static final int VERSION = 3;

  private static final Pattern NAME =
      Pattern.compile("0-format-version-([0-9]{1,9})-needs-a-newer-server\\.seg");

  /**
   * The name of a file inside the marker directory. Backups and copies between members contain only
   * files, so they would omit an empty directory.
   */
  private static final String FILE = "README";

  private static final String TEXT =
      "This directory stops servers that cannot read the store's format. Do not delete it.\n";

  private FormatMarker() {}

  static boolean isMarker(Path path) {
    return NAME.matcher(path.getFileName().toString()).matches();
  }

  /**
   * Checks that this server can read the log in the directory.
   *
   * @throws StorageException.Unavailable if a newer server has opened the log
   */
  static void check(Path directory) throws IOException {
    List<Path> entries;
    try (Stream<Path> all = Files.list(directory)) {
      entries = all.toList();
    }
    for (Path entry : entries) {
      Matcher name = NAME.matcher(entry.getFileName().toString());
      if (name.matches() && Integer.parseInt(name.group(1)) > VERSION) {
        throw StorageException.fatal(
            "the log in %s has format version %s, but this server reads only versions up to %s"
                .formatted(directory, name.group(1), VERSION),
            "Start the newer server that wrote it, or restore a backup from before the upgrade;"
                + " nothing was changed.");
      }
    }
  }

  /** Marks the log in the directory with this server's version, durably. */
  static void write(Disk disk, Path directory) throws IOException {
    Path marker = directory.resolve("0-format-version-" + VERSION + "-needs-a-newer-server.seg");
    if (!Files.exists(marker.resolve(FILE))) {
      Files.createDirectories(marker);
      Files.writeString(marker.resolve(FILE), TEXT);
    }
    disk.forceDirectory(directory);
  }
}
