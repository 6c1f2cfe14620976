package io.escrowmq.tables;

/**
 * A table that a library uses in an application's database. An auxiliary table without a constant
 * is created with its main table.
 */
public enum ApplicationTable {
  /** The outcomes of transactions that send half messages. */
  JOURNAL("escrow_tx"),
  /** The messages that consumer groups have processed. */
  INBOX("escrow_inbox"),
  /** The states of saga steps. */
  STEP("escrow_step"),
  /** The messages that wait for a relay. */
  OUTBOX("escrow_outbox"),
  /** The batches that a relay keeps, to send them again if a broker loses them. */
  OUTBOX_SENT("escrow_outbox_sent"),
  /** The positions to which listeners return if their database goes back in time. */
  INBOX_CHECKPOINT("escrow_inbox_checkpoint");

  private final String tableName;

  ApplicationTable(String tableName) {
    this.tableName = tableName;
  }

  /** Returns the name without a schema. */
  public String tableName() {
    return tableName;
  }
}
