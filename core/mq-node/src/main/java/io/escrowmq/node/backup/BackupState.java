package io.escrowmq.node.backup;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The state of a backup.
 *
 * @param id the name of the backup's folder
 * @param done the progress of the step, in bytes or messages; see {@link BackupStep}
 * @param total the total of the step in the same unit; 0 if unknown
 * @param takenAt the backup contains every write acknowledged before this time; set when finished
 * @param bytes the total size of the files, some of which may be hard links to the store's files;
 *     set when finished
 * @param shards the shards in the backup, if several servers share the store; set when finished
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

  static BackupState running(Path folder, BackupStep step, long done, long total) {
    return new BackupState(
        String.valueOf(folder.getFileName()),
        folder,
        Phase.RUNNING,
        step,
        done,
        total,
        Optional.empty(),
        0,
        List.of(),
        Optional.empty());
  }

  BackupState finished(BackupManifest manifest, List<Integer> savedShards) {
    long size = manifest.bytes();
    return new BackupState(
        id,
        folder,
        Phase.FINISHED,
        step,
        size,
        size,
        Optional.of(manifest.takenAt()),
        size,
        savedShards,
        Optional.empty());
  }

  BackupState failed(BackupException cause) {
    return new BackupState(
        id,
        folder,
        Phase.FAILED,
        step,
        done,
        total,
        Optional.empty(),
        0,
        List.of(),
        Optional.of(cause));
  }

  /** The phase of a backup. Only a finished backup is usable. */
  public enum Phase {
    RUNNING,
    FINISHED,
    FAILED
  }
}
