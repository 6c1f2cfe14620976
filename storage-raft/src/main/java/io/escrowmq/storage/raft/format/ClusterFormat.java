package io.escrowmq.storage.raft.format;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.raft.library.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that keeps a release from starting in a member's directory that it would misread. The
 * file has two numbers: the format that a release must support, and the format of the log.
 */
public final class ClusterFormat {

  /** The format of the replicated log, whose frames may contain record batches. */
  public static final int LOG_FORMAT = 2;

  /** The format of the directory, which may have a shard map and rescued replicas. */
  private static final int DIRECTORY_FORMAT = 3;

  private static final String FILE = "format";
  private static final String CONTENT = DIRECTORY_FORMAT + " " + LOG_FORMAT;
  private static final Pattern STORED = Pattern.compile("([0-9]{1,3}) [0-9]{1,3}");
  private static final Logger log = LoggerFactory.getLogger(ClusterFormat.class);

  private ClusterFormat() {}

  /**
   * Checks a member's directory, and changes nothing.
   *
   * @throws StorageException if a later release has written a format that this one cannot read
   */
  public static void requireReadable(Path directory) {
    Matcher stored = STORED.matcher(read(directory));
    if (stored.matches() && Integer.parseInt(stored.group(1)) > DIRECTORY_FORMAT) {
      throw StorageException.refused(
          "the cluster requires format %s (%s), and this version reads only up to format %s"
              .formatted(stored.group(1), directory.resolve(FILE), DIRECTORY_FORMAT),
          "Install the version that the other members run.");
    }
  }

  /** Durably records this release's format. Must precede the first change of a replica. */
  public static void record(Path directory) {
    if (read(directory).equals(CONTENT)) {
      return;
    }
    try {
      AtomicFileWriter.write(directory.resolve(FILE), CONTENT);
    } catch (IOException e) {
      throw StorageException.fatal(
          "the format of the member's files cannot be recorded: " + e.getMessage(),
          "Check that " + directory + " is writable and has free space.",
          e);
    }
  }

  private static String read(Path directory) {
    Path file = directory.resolve(FILE);
    try {
      return Files.exists(file) ? Files.readString(file).strip() : "";
    } catch (IOException e) {
      log.warn("{} cannot be read, and is replaced", file, e);
      return "";
    }
  }
}
