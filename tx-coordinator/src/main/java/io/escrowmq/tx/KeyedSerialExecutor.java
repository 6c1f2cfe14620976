package io.escrowmq.tx;

import io.escrowmq.tx.requests.TxHandle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Runs the actions of one transaction sequentially, in arrival order. Different transactions do not
 * wait for each other. The ordering only avoids write conflicts and retries: correctness comes from
 * the store's preconditions, which also work between servers. Thread-safe.
 */
final class KeyedSerialExecutor {

  private final ConcurrentHashMap<TxHandle, CompletableFuture<?>> last = new ConcurrentHashMap<>();

  <T> CompletionStage<T> submit(TxHandle handle, Supplier<CompletionStage<T>> action) {
    CompletableFuture<T> result = new CompletableFuture<>();
    CompletionStage<?> before = last.put(handle, result);
    if (before == null) {
      run(handle, action, result);
    } else {
      before.whenComplete((_, _) -> run(handle, action, result));
    }
    return result;
  }

  private <T> void run(
      TxHandle handle, Supplier<CompletionStage<T>> action, CompletableFuture<T> result) {
    GuardedStages.guarded(action)
        .whenComplete((value, failure) -> {
          last.remove(handle, result);
          if (failure != null) {
            result.completeExceptionally(failure);
          } else {
            result.complete(value);
          }
        });
  }
}
