package io.escrowmq.tx;

import io.escrowmq.spi.storage.LateOutcome;
import io.escrowmq.spi.storage.engine.Receipts;
import io.escrowmq.tx.requests.TxHandle;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the actions of one transaction sequentially, in arrival order. Different transactions do not
 * wait for each other. The ordering only avoids write conflicts and retries: correctness comes from
 * the store's preconditions, which also work between servers. While an action's write is overdue,
 * the transaction's further actions are refused, because they would overlap with the effects of
 * that write. Thread-safe.
 */
final class KeyedSerialExecutor {

  private final ConcurrentHashMap<TxHandle, Task<?>> last = new ConcurrentHashMap<>();

  private final Set<TxHandle> overdue = ConcurrentHashMap.newKeySet();

  private record Task<T>(Supplier<CompletionStage<T>> action, CompletableFuture<T> result) {}

  <T> CompletionStage<T> submit(TxHandle handle, Supplier<CompletionStage<T>> action) {
    return submit(handle, action, new CompletableFuture<>());
  }

  /** Submits an action that completes the given future, and returns that future. */
  <T> CompletionStage<T> submit(
      TxHandle handle, Supplier<CompletionStage<T>> action, CompletableFuture<T> result) {
    Task<T> task = new Task<>(action, result);
    Task<?> before = last.put(handle, task);
    if (before == null) {
      run(handle, task);
    } else {
      var _ = before.result().whenComplete((_, _) -> run(handle, task));
    }
    return result;
  }

  /** Returns the transaction's newest action, which may be running; null if all have completed. */
  @Nullable Supplier<?> lastAction(TxHandle handle) {
    Task<?> task = last.get(handle);
    return task == null ? null : task.action();
  }

  private <T> void run(TxHandle handle, Task<T> task) {
    CompletionStage<T> running =
        overdue.contains(handle)
            ? CompletableFuture.failedFuture(Receipts.behindOverdueWrite())
            : GuardedStages.guarded(task.action());
    running.whenComplete((value, failure) -> {
      LateOutcome.of(failure)
          .ifPresent(late -> {
            overdue.add(handle);
            late.whenKnown((_, _) -> overdue.remove(handle));
          });
      last.remove(handle, task);
      if (failure != null) {
        task.result().completeExceptionally(failure);
      } else {
        task.result().complete(value);
      }
    });
  }
}
