package io.escrowmq.database.store.writing;

import io.escrowmq.spi.storage.WriteReceipt;

/** The result of a batch. */
public sealed interface BatchResult {
  /** The batch was evaluated, and either applied or rejected. */
  record Receipt(WriteReceipt receipt) implements BatchResult {}

  /** The batch was fenced: its receipt fails with an exception instead of reporting a rejection. */
  record Refusal(RuntimeException reason) implements BatchResult {}
}
