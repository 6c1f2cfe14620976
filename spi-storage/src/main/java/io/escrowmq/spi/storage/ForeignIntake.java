package io.escrowmq.spi.storage;

/**
 * An intake (outbox) table in an application's database, as opposed to the store's own database.
 */
public interface ForeignIntake extends IntakeTable {

  /** Deletes rows whose messages have been stored. Rows that no longer exist are ignored. */
  void remove(MovedRows rows);
}
