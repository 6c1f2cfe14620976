package io.escrowmq.storage.ignite;

import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.WriterJob;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A page of retention, which the writer commits as a group of its own. The plan may run repeatedly.
 */
record DeletionJob(Consumer<GroupCommitter.Group> plan, CompletableFuture<GroupOverlay> committed)
    implements WriterJob {

  @Override
  public long bytes() {
    return 0;
  }

  @Override
  public void fail(RuntimeException reason) {
    committed.completeExceptionally(reason);
  }
}
