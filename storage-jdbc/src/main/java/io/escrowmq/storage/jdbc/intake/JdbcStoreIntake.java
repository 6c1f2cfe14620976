package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.database.store.rows.IntakeRowsToDelete;
import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * An intake table in the store's own database. Its rows are deleted in the same commit that stores
 * their messages.
 */
public final class JdbcStoreIntake extends JdbcIntakeTable implements StoreIntake {

  private final Function<Supplier<PreparedBatch>, CompletionStage<WriteReceipt>> writer;

  /**
   * Creates the intake of an open store.
   *
   * @param writer prepares and writes a batch, and reports a rejection through the returned stage
   */
  public JdbcStoreIntake(
      Function<Supplier<PreparedBatch>, CompletionStage<WriteReceipt>> writer,
      IntakeRows rows,
      IntakeNotifier notifier) {
    super(rows, notifier);
    this.writer = writer;
  }

  @Override
  public CompletionStage<WriteReceipt> move(WriteBatch batch, MovedRows moved) {
    return writer.apply(() ->
        PreparedBatch.of(batch, Durability.DURABLE)
            .withIntakeRows(new IntakeRowsToDelete(rows.table(""), moved)));
  }
}
