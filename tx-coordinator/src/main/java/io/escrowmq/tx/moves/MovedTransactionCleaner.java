package io.escrowmq.tx.moves;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Deletes the rows of moved transactions and routed keys after the decision retention. Owned by the
 * check scheduler's thread.
 */
public final class MovedTransactionCleaner {

  private static final int MAX_MOVES_PER_PASS = 128;
  private static final long INTERVAL_MS = 60_000;

  private final Storage storage;
  private long nextMs = Long.MIN_VALUE;
  private boolean unfinished;

  public MovedTransactionCleaner(Storage storage) {
    this.storage = storage;
  }

  /** Whether more rows may be due. */
  public boolean unfinished() {
    return unfinished;
  }

  /** Runs a pass if one is due. Blocks for the reads, and completes when the rows are deleted. */
  public CompletableFuture<?> cleanUp(long nowMs) {
    if (!unfinished && nowMs < nextMs && nextMs - nowMs <= INTERVAL_MS) {
      return completedFuture(false);
    }
    nextMs = nowMs + INTERVAL_MS;
    List<Mutation> batch =
        new ArrayList<>(new MovedTransactionRows(storage).deleteForgotten(MAX_MOVES_PER_PASS));
    batch.addAll(RoutedKeyRows.deleteForgotten(storage, MAX_MOVES_PER_PASS, nowMs));
    unfinished = batch.size() >= MAX_MOVES_PER_PASS;
    return batch.isEmpty()
        ? completedFuture(false)
        : storage
            .write(new WriteBatch(batch, Optional.of(Durability.WRITTEN)))
            .toCompletableFuture();
  }
}
