package io.escrowmq.node.backup;

/** Receives the progress of a backup. Called frequently on the backup thread. */
@FunctionalInterface
interface BackupProgress {

  /** Reports the progress of a step. Throwing a {@link BackupException} aborts the backup. */
  void progress(BackupStep step, long done, long total);
}
