package io.escrowmq.storage.raft.standby;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.raft.library.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Records that a data directory belongs to a standby or was promoted, so that a change of settings
 * alone cannot turn a standby into a voter. See {@code docs/internals/formats/raft.md}.
 */
public record StandbyFile(Path directory) {
  private static final Pattern CONTENT =
      Pattern.compile("(STANDBY|PROMOTING|PROMOTED) ([0-9]{1,4})(?: (\\S+))?");

  /** The stages of a data directory, in order. */
  public enum Stage {
    NONE,
    STANDBY,
    PROMOTING,
    PROMOTED
  }

  /**
   * The file's content.
   *
   * @param formerAddresses the addresses of the old cluster, once a promotion has begun
   */
  public record State(Stage stage, int shards, List<String> formerAddresses) {}

  private Path file() {
    return directory.resolve("standby");
  }

  public State read() {
    if (!Files.exists(file())) {
      return new State(Stage.NONE, 0, List.of());
    }
    try {
      Matcher content = CONTENT.matcher(Files.readString(file()).strip());
      if (!content.matches()) {
        throw new IOException("unknown content");
      }
      return new State(
          Stage.valueOf(content.group(1)),
          Integer.parseInt(content.group(2)),
          content.group(3) == null ? List.of() : List.of(content.group(3).split(",", -1)));
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  public void write(State state) {
    String text =
        state.stage() + " " + state.shards() + " " + String.join(",", state.formerAddresses());
    try {
      AtomicFileWriter.write(file(), text.strip());
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  public void markStandby(int shards) {
    State state = new State(Stage.STANDBY, shards, List.of());
    if (!state.equals(read())) {
      write(state);
    }
  }

  /**
   * Throws if a promotion was interrupted, or if the directory's stage contradicts the server's
   * {@code standby} setting.
   */
  public void checkStart(boolean standby, boolean hasShards) {
    Stage stage = read().stage();
    if (stage == Stage.PROMOTING) {
      throw StorageException.refused(
          "the promotion of " + directory + " was interrupted",
          "Run './mq cluster promote' again.");
    }
    if (stage == Stage.STANDBY && !standby) {
      throw StorageException.refused(
          directory + " belongs to a standby",
          "Set escrowmq.storage.raft.standby=true, or run './mq cluster promote' first.");
    }
    if (stage != Stage.STANDBY && standby && hasShards) {
      throw StorageException.refused(
          directory
              + " belongs to a voting member or was promoted, so this server cannot be a standby",
          "Remove escrowmq.storage.raft.standby, or start the standby with an empty data directory.");
    }
  }

  /**
   * Throws if the address belonged to the cluster from which this store was promoted. If members of
   * that cluster came back, they would send their log and their member list to the address.
   */
  public void requireNotFormer(String member) {
    if (read().formerAddresses().contains(member)) {
      throw StorageException.refused(
          member + " is an address of the cluster from which this store was promoted",
          "Give the members of the new cluster another port, so that old members cannot reach them.");
    }
  }

  private StorageException unusable(IOException e) {
    return StorageException.fatal(
        file() + " cannot be used: " + e,
        "Check the file's permissions, and its content against docs/internals/formats/raft.md.",
        e);
  }
}
