package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.RemotingRequest.QueueLocks;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Runs a client's lock request after its earlier unlock requests on all connections. A client
 * reconnects after a timeout, while an unlock may still wait behind a slow offset commit. That
 * unlock would otherwise release the newer lock. Thread-safe; never blocks the caller.
 */
final class LockRequestSequencer {

  private record Holder(String user, String group, String clientId) {
    static Holder of(QueueLocks locks, RemotingConnection from) {
      return new Holder(from.user().orElse(""), locks.group(), locks.clientId());
    }
  }

  private final Map<Holder, CompletableFuture<?>> pendingUnlocks = new ConcurrentHashMap<>();

  <T> CompletionStage<T> lock(QueueLocks locks, RemotingConnection from, Callable<T> task) {
    CompletableFuture<?> earlier = pendingUnlocks.get(Holder.of(locks, from));
    return from.runOrdered(() -> {
      if (earlier != null) {
        earlier.join();
      }
      return task.call();
    });
  }

  <T> CompletionStage<T> unlock(QueueLocks locks, RemotingConnection from, Callable<T> task) {
    Holder holder = Holder.of(locks, from);
    CompletionStage<T> response = from.runOrdered(task);
    // The response reports a failure; a later lock only waits for the end.
    CompletableFuture<?> ended = response.handle((_, _) -> true).toCompletableFuture();
    CompletableFuture<?> all = pendingUnlocks.merge(holder, ended, CompletableFuture::allOf);
    var _ = all.thenRun(() -> pendingUnlocks.remove(holder, all));
    return response;
  }
}
