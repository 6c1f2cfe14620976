package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.List;
import java.util.Optional;

/**
 * Changes that may be more than one batch takes: each batch happens whole, one after the other. If
 * one fails, those before it stay, so the last mutation should be the one that ends the matter.
 */
public final class LargeChange {

  private LargeChange() {}

  /** Writes them in order; blocks. Nothing happens if there are none. */
  public static void write(Storage storage, List<Mutation> mutations) {
    for (int from = 0; from < mutations.size(); from += WriteBatch.MAX_MUTATIONS) {
      int to = Math.min(mutations.size(), from + WriteBatch.MAX_MUTATIONS);
      Failures.await(storage.write(new WriteBatch(mutations.subList(from, to), Optional.empty())));
    }
  }
}
