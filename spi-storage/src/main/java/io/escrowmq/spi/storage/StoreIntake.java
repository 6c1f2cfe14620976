package io.escrowmq.spi.storage;

import java.util.concurrent.CompletionStage;

/**
 * An intake (outbox) table in the store's own database, whose rows can be moved into queues in one
 * database transaction.
 */
public interface StoreIntake extends IntakeTable {

  /**
   * Writes the batch and deletes the rows in one atomic commit.
   *
   * @param rows rows returned by {@link #read}
   * @return as for {@link Storage#write}; fails with {@link IllegalArgumentException}, without any
   *     change, if a row no longer exists or is locked by another transaction
   */
  CompletionStage<WriteReceipt> move(WriteBatch batch, MovedRows rows);
}
