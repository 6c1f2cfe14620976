package io.escrowmq.node.backup;

/** Hears how a backup gets on, on the thread that makes it, often. */
@FunctionalInterface
interface BackupProgress {

  /** A step got this far; a {@link BackupException} ends the backup. */
  void progress(BackupStep step, long done, long total);
}
