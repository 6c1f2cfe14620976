package io.escrowmq.node.backup;

/** The steps of a backup, in order. */
public enum BackupStep {
  /** The engine takes a snapshot. */
  SNAPSHOT,
  /** Messages are read from a database. Progress is counted in messages. */
  MESSAGES,
  /** Files are linked or copied. Progress is counted in bytes. */
  FILES,
  /**
   * A store is opened on the backup and verified. Progress is counted in bytes until the store is
   * open.
   */
  VERIFICATION,
  /** The files are uploaded into the archive's bucket. Progress is counted in bytes. */
  UPLOAD
}
