package io.escrowmq.tx;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.engine.HeapScaling;
import io.escrowmq.tx.requests.TxHandle;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Releases the messages of committed transactions that had to wait in the {@link ReleaseOrder}. One
 * batch is in flight at a time, and covers many transactions. A batch is idempotent, so it is
 * repeated after any failure. Thread-safe and, except for its constructor, non-blocking.
 */
final class OrderedReleaser {

  /** The maximum number of messages in the index, each of which takes about 400 bytes of heap. */
  private static final long MAX_ORDERED_MESSAGES = HeapScaling.scale(200_000);

  private static final int MAX_BATCH_MESSAGES = 256;

  private final Storage storage;
  private final MultiMessageBatches batches;
  private final TransactionEffects effects;
  private final TransactionEventReporter events;
  private final ReleaseOrder order = new ReleaseOrder(MAX_ORDERED_MESSAGES);

  /** Completes when the current series of batches ends; null if no batch is in flight. */
  private @Nullable CompletableFuture<Boolean> running;

  /** Loads the order from the store. Blocks. */
  OrderedReleaser(
      Storage storage,
      MultiMessageBatches batches,
      TransactionEffects effects,
      TransactionEventReporter events) {
    this.storage = storage;
    this.batches = batches;
    this.effects = effects;
    this.events = events;
    MultiMessageRows rows = new MultiMessageRows(storage);
    Optional<Bytes> after = Optional.empty();
    do {
      MultiMessageRows.Page page = rows.scan(after);
      page.transactions()
          .forEach((handle, state) ->
              order.update(
                  handle, state, state.isCommitted() ? rows.read(handle).members() : Map.of()));
      after = page.next();
    } while (after.isPresent());
  }

  ReleaseOrder order() {
    return order;
  }

  /** Records a transaction's stored register, and releases the transactions that this unblocks. */
  void update(TxHandle handle, MultiMessageRows.Register register) {
    order.update(handle, register.ordering(), register.members());
    CompletionStage<Boolean> _ = release();
  }

  /**
   * Releases all transactions that need not wait any longer.
   *
   * @return completes with false if a write failed; the next call repeats that write
   */
  CompletionStage<Boolean> release() {
    CompletableFuture<Boolean> done;
    synchronized (this) {
      if (running != null) {
        return running;
      }
      done = new CompletableFuture<>();
      running = done;
    }
    writeAll(done);
    return done;
  }

  private void writeAll(CompletableFuture<Boolean> done) {
    for (List<ReleaseOrder.Entry> next = nextOrStop(); !next.isEmpty(); next = nextOrStop()) {
      CompletableFuture<?> written = write(next);
      // Looping instead of chaining keeps the stack flat if the store completes writes at once.
      if (written.state() != Future.State.SUCCESS) {
        CompletionStage<?> _ =
            written.whenComplete((_, failure) -> {
              if (failure == null) {
                writeAll(done);
              } else {
                fail(done, failure);
              }
            });
        return;
      }
    }
    done.complete(true);
  }

  private synchronized List<ReleaseOrder.Entry> nextOrStop() {
    List<ReleaseOrder.Entry> next = order.releasable(MAX_BATCH_MESSAGES);
    if (next.isEmpty()) {
      running = null;
    }
    return next;
  }

  private void fail(CompletableFuture<Boolean> done, Throwable failure) {
    synchronized (this) {
      running = null;
    }
    events.checkError(
        "The messages of committed ordered transactions could not be released",
        GuardedStages.unwrapped(failure));
    done.complete(false);
  }

  private CompletableFuture<?> write(List<ReleaseOrder.Entry> transactions) {
    WriteBatch batch = batches.release(transactions, effects.time().nowMs());
    return GuardedStages.guarded(() -> storage.write(batch))
        .thenRun(() -> {
          effects.scheduled(batch);
          transactions.forEach(entry -> order.remove(entry.handle()));
        })
        .toCompletableFuture();
  }
}
