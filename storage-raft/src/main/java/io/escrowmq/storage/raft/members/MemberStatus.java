package io.escrowmq.storage.raft.members;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A member's status in one shard's group, as recorded in its file {@code agreement/member}. */
public enum MemberStatus {
  /** The member bootstrapped the group, or was added to it. */
  VOTER,
  /** The member is new or was removed by the leader, and has not been added yet. */
  JOINING,
  /**
   * The member has been removed in the role {@link ReplicaRole#EVERY_SHARD}, and keeps its files.
   */
  REMOVED,
  /**
   * The leader has confirmed that the member has no vote, and the member's node is closed. The
   * member copies the shard for a move, or is about to delete its files.
   */
  DETACHED;

  public static MemberStatus read(Path file) throws IOException {
    String text = Files.readString(file).strip();
    for (MemberStatus status : values()) {
      if (status.name().equals(text)) {
        return status;
      }
    }
    throw new IOException(file + " contains an unknown status: " + text);
  }
}
