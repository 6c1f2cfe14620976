package io.escrowmq.spi.storage;

/** An intake table in a database other than the store's. */
public interface ForeignIntake extends IntakeTable {

  /** Deletes rows whose messages have been stored. Rows that no longer exist are ignored. */
  void remove(MovedRows rows);
}
