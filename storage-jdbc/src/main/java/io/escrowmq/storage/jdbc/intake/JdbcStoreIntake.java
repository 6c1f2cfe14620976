package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.jdbc.rows.IntakeRowsToDelete;
import io.escrowmq.storage.jdbc.rows.PreparedBatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/**
 * An intake table in the store's own database. Its rows are deleted in the same commit that stores
 * their messages.
 */
public final class JdbcStoreIntake extends JdbcIntakeTable implements StoreIntake {

  private final BiConsumer<PreparedBatch, CompletableFuture<WriteReceipt>> writer;

  /**
   * Creates the intake of an open store.
   *
   * @param writer accepts a batch and the future that receives its receipt
   */
  public JdbcStoreIntake(
      BiConsumer<PreparedBatch, CompletableFuture<WriteReceipt>> writer,
      IntakeRows rows,
      IntakeNotifier notifier) {
    super(rows, notifier);
    this.writer = writer;
  }

  @Override
  public CompletionStage<WriteReceipt> move(WriteBatch batch, MovedRows moved) {
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    try {
      writer.accept(
          PreparedBatch.of(batch, Durability.DURABLE)
              .taking(new IntakeRowsToDelete(rows.table(""), moved)),
          receipt);
    } catch (StorageException refused) {
      receipt.completeExceptionally(refused);
    }
    return receipt;
  }
}
