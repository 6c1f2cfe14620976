package io.escrowmq.tx;

import io.escrowmq.tx.requests.Handle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Runs the actions of one transaction sequentially, in arrival order. Different transactions do not wait for each other. This only avoids futile attempts: decisions are safe because of the store's preconditions, also between servers. Thread-safe.
 */
final class Turns {

  private final ConcurrentHashMap<Handle, CompletableFuture<?>> last = new ConcurrentHashMap<>();

  <T> CompletionStage<T> take(Handle handle, Supplier<CompletionStage<T>> action) {
    CompletableFuture<T> mine = new CompletableFuture<>();
    CompletionStage<?> before = last.put(handle, mine);
    if (before == null) {
      run(handle, action, mine);
    } else {
      before.whenComplete((_, _) -> run(handle, action, mine));
    }
    return mine;
  }

  private <T> void run(
      Handle handle, Supplier<CompletionStage<T>> action, CompletableFuture<T> mine) {
    Stages.guarded(action)
        .whenComplete((value, failure) -> {
          last.remove(handle, mine);
          if (failure != null) {
            mine.completeExceptionally(failure);
          } else {
            mine.complete(value);
          }
        });
  }
}
