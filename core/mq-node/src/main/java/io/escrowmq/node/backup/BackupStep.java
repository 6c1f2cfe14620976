package io.escrowmq.node.backup;

/** What a backup is busy with, in this order. */
public enum BackupStep {
  /** The engine holds on to the state of one moment. */
  SNAPSHOT,
  /** Messages are read out of a database; counts messages. */
  MESSAGES,
  /** Files are linked or copied; counts bytes. */
  FILES,
  /** A store is opened on the backup and verified; counts bytes until it is open. */
  VERIFICATION
}
