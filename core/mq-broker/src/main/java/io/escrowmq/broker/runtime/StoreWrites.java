package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** Blocking writes to the store. A failed write throws a {@code BrokerException}. */
public final class StoreWrites {

  private static final int DELETIONS_PER_BATCH = 512;

  private StoreWrites() {}

  /** Writes the mutations as one atomic batch. */
  public static WriteReceipt atomic(Storage storage, Mutation... mutations) {
    return atomic(storage, WriteBatch.of(mutations));
  }

  /** Writes one batch. */
  public static WriteReceipt atomic(Storage storage, WriteBatch batch) {
    return BrokerExceptions.await(storage.write(batch));
  }

  /**
   * Writes a list of mutations that may exceed the size of one batch, in order. Each batch is
   * atomic. If one fails, the earlier batches remain, so the last mutation should be the one that
   * completes the change. Does nothing if the list is empty.
   */
  public static void inChunks(Storage storage, List<Mutation> mutations) {
    // Batches with trims are limited to a third of the usual size, because the block storage and
    // the
    // archive can each add one row per trim.
    boolean trims = mutations.stream().anyMatch(Mutation.Trim.class::isInstance);
    int size = trims ? WriteBatch.MAX_MUTATIONS / 3 : WriteBatch.MAX_MUTATIONS;
    for (int from = 0; from < mutations.size(); from += size) {
      int to = Math.min(mutations.size(), from + size);
      atomic(storage, new WriteBatch(mutations.subList(from, to), Optional.empty()));
    }
  }

  /** Deletes rows of a table in several batches, without holding all rows in memory. */
  public static void deleteRows(Storage storage, String table, Stream<TableRow> rows) {
    rows.<Mutation>map(row -> new Mutation.Delete(table, row.key()))
        .gather(Gatherers.windowFixed(DELETIONS_PER_BATCH))
        .forEach(deletions -> inChunks(storage, deletions));
  }
}
