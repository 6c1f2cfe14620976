package io.escrowmq.storage.raft.rescue;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.raft.library.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code rescue} in a shard's directory, which exists from the start of a rescue until the
 * member list has adopted the rescue. See {@code docs/internals/formats/raft.md}.
 *
 * @param wholeCluster whether this server continues as the only member
 * @param atMs the time of the rescue, which identifies its rewind
 * @param voters the voters of the lost group
 */
public record RescueMark(Stage stage, boolean wholeCluster, long atMs, List<String> voters) {
  private static final String NAME = "rescue";
  private static final Pattern CONTENT =
      Pattern.compile(
          "(APPLYING|APPLIED|READY|REFUSED|SUPERSEDED) (cluster|shard) ([0-9]{1,18}) ?(\\S*)");

  /** The stages of a rescued replica, in order. */
  public enum Stage {
    /** The store may have entries that were never committed. */
    APPLYING,
    /** The store has the whole Raft log, which may already be deleted. */
    APPLIED,
    /** The rewind is recorded, and the server's next start claims the shard. */
    READY,
    /** The old group was seen running. Only a repeated command makes the replica ready again. */
    REFUSED,
    /** Another member has been rescued too, and continues the cluster. */
    SUPERSEDED
  }

  public RescueMark {
    voters = List.copyOf(voters);
  }

  public RescueMark with(Stage next) {
    return new RescueMark(next, wholeCluster, atMs, voters);
  }

  /** Returns the mark in a shard's directory, if there is one. */
  public static Optional<RescueMark> read(Path directory) {
    Path file = directory.resolve(NAME);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      Matcher content = CONTENT.matcher(Files.readString(file).strip());
      if (!content.matches()) {
        throw new IOException("unknown content");
      }
      return Optional.of(
          new RescueMark(
              Stage.valueOf(content.group(1)),
              content.group(2).equals("cluster"),
              Long.parseLong(content.group(3)),
              content.group(4).isEmpty() ? List.of() : List.of(content.group(4).split(",", -1))));
    } catch (IOException e) {
      throw StorageException.fatal(
          file + " cannot be used: " + e,
          "Check the file's permissions, and its content against docs/internals/formats/raft.md.",
          e);
    }
  }

  public void write(Path directory) throws IOException {
    String scope = wholeCluster ? "cluster" : "shard";
    AtomicFileWriter.write(
        directory.resolve(NAME), stage + " " + scope + " " + atMs + " " + String.join(",", voters));
  }

  public static void delete(Path directory) throws IOException {
    Files.delete(directory.resolve(NAME));
    Disk.real().forceDirectory(directory);
  }
}
