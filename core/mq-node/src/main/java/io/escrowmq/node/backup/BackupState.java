package io.escrowmq.node.backup;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A backup and how far it is.
 *
 * @param id name of its folder
 * @param done how much of the step; bytes or messages, see {@link BackupStep}
 * @param total of the same; 0 if nobody knows
 * @param takenAt every write that was acknowledged before is there; once it is finished
 * @param bytes length of its files, some of which it may share with the store; once it is finished
 * @param shards that it has, if several servers share the store; once it is finished
 */
public record BackupState(
    String id,
    Path folder,
    Phase phase,
    BackupStep step,
    long done,
    long total,
    Optional<Instant> takenAt,
    long bytes,
    List<Integer> shards,
    Optional<BackupException> failure) {

  public BackupState {
    shards = List.copyOf(shards);
  }

  /** Whether a backup can be used. */
  public enum Phase {
    RUNNING,
    FINISHED,
    FAILED
  }
}
