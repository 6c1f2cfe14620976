package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.List;
import java.util.Optional;

/**
 * Writes a list of mutations that may exceed the size of one batch. The batches are written one
 * after another, each atomically. If one fails, the earlier batches remain, so the last mutation
 * should be the one that completes the change.
 */
public final class ChunkedWrite {

  private ChunkedWrite() {}

  /** Writes the mutations in order. Blocks. Does nothing if the list is empty. */
  public static void write(Storage storage, List<Mutation> mutations) {
    // Batches with trims are limited to a third of the usual size, because the block storage and
    // the archive can each add one row per trim.
    boolean trims = mutations.stream().anyMatch(Mutation.Trim.class::isInstance);
    int size = trims ? WriteBatch.MAX_MUTATIONS / 3 : WriteBatch.MAX_MUTATIONS;
    for (int from = 0; from < mutations.size(); from += size) {
      int to = Math.min(mutations.size(), from + size);
      BrokerExceptions.await(
          storage.write(new WriteBatch(mutations.subList(from, to), Optional.empty())));
    }
  }
}
