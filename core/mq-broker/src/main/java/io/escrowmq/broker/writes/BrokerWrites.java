package io.escrowmq.broker.writes;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.DelegatingStorage;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Passes every write through the {@link QueueFence} and the {@link DelaySequencer}. Thread-safe.
 */
public final class BrokerWrites extends DelegatingStorage {

  private final QueueFence fence = new QueueFence();
  private final DelaySequencer sequencer;
  private final Function<WriteBatch, CompletionStage<WriteReceipt>> engineWriter;
  private volatile BiConsumer<Message, CompletionStage<WriteReceipt>> holdListener = (_, _) -> {};

  private volatile Set<String> watchedTables = Set.of();
  private volatile BiConsumer<String, Bytes> rowListener = (_, _) -> {};

  /** Wraps a store. Blocks. */
  public BrokerWrites(Storage engine) {
    super(engine);
    this.sequencer = new DelaySequencer(engine.tables());
    this.engineWriter = engine::write;
  }

  /**
   * Sets the receiver of each message that a batch holds, and of the batch's result. The receiver
   * must not block.
   */
  public void setHoldListener(BiConsumer<Message, CompletionStage<WriteReceipt>> listener) {
    holdListener = listener;
  }

  public QueueFence fence() {
    return fence;
  }

  public DelaySequencer sequencer() {
    return sequencer;
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    CompletionStage<WriteReceipt> result =
        fence.write(batch, () -> sequencer.write(batch, engineWriter));
    for (Mutation mutation : batch.mutations()) {
      if (mutation instanceof Mutation.Hold hold) {
        holdListener.accept(hold.message(), result);
      } else if (mutation instanceof Mutation.Put put) {
        watch(put.table(), put.key(), result);
      } else if (mutation instanceof Mutation.Delete delete) {
        watch(delete.table(), delete.key(), result);
      }
    }
    return result;
  }

  /** Sets the receiver of each key that a finished write may have changed. It must not block. */
  public void watchRows(Set<String> tables, BiConsumer<String, Bytes> listener) {
    rowListener = listener;
    watchedTables = tables;
  }

  private void watch(String table, Bytes key, CompletionStage<WriteReceipt> result) {
    if (watchedTables.contains(table)) {
      var _ =
          result.whenComplete((_, failure) -> {
            rowListener.accept(table, key);
            StoreWrites.ifAppliedLate(failure, () -> rowListener.accept(table, key));
          });
    }
  }
}
