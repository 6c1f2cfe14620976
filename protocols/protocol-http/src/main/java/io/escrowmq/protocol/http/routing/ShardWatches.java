package io.escrowmq.protocol.http.routing;

import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.ReceiveCall;
import io.escrowmq.protocol.http.shard.ShardOperations;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Tells waiting consumers that a shard may have messages. Consumers that wait for the same messages
 * share one call to the shard, so consumers that another shard has served leave no further calls
 * behind. Thread-safe; never blocks.
 */
final class ShardWatches {

  /**
   * A watch outlives its requests, so only the pop after each watch shows a shard that the group is
   * still in use. The shard expects that pop within 6 s.
   */
  private static final long WATCH_MS = 4_000;

  /**
   * Bounds the calls to a shard that cannot wait, because the shard is unavailable or lacks the
   * topic.
   */
  private static final long RETRY_DELAY_MS = 500;

  private final BrokerRouter router;
  private final Executor blocking;

  /** The waiters of each running call, oldest first. Guarded by this object. */
  private final Map<WatchKey, SequencedSet<ShardWaiter>> watches = new HashMap<>();

  /** Permissions depend on the user and the address. */
  private record WatchKey(int shard, String identity, ReceiveCall request) {}

  /** A consumer, and the queue to which the shard's number is added. */
  record ShardWaiter(
      int shard, HttpCaller caller, ReceiveCall request, BlockingQueue<Integer> signals) {
    private WatchKey key() {
      return new WatchKey(shard, caller.identity(), request.asWatch(WATCH_MS));
    }
  }

  ShardWatches(BrokerRouter router, Executor blocking) {
    this.router = router;
    this.blocking = blocking;
  }

  /** Registers a waiter for one signal. */
  synchronized void add(ShardWaiter waiter) {
    if (!watches.containsKey(waiter.key())) {
      watch(waiter);
    }
    watches.computeIfAbsent(waiter.key(), _ -> new LinkedHashSet<>()).add(waiter);
  }

  synchronized void remove(ShardWaiter waiter) {
    Set<ShardWaiter> waiters = watches.get(waiter.key());
    if (waiters != null) {
      waiters.remove(waiter);
    }
  }

  private void watch(ShardWaiter waiter) {
    WatchKey key = waiter.key();
    var _ =
        router
            .call(
                key.shard(),
                ShardOperations.WATCH,
                waiter.caller().withOpen(() -> true),
                key.request())
            .whenComplete((found, _) ->
                (Boolean.TRUE.equals(found)
                        ? blocking
                        : CompletableFuture.delayedExecutor(
                            RETRY_DELAY_MS, TimeUnit.MILLISECONDS, blocking))
                    .execute(() -> signalOldest(key)));
  }

  /** The next call returns at once if messages remain, and so signals the next waiter. */
  private synchronized void signalOldest(WatchKey key) {
    SequencedSet<ShardWaiter> waiters = Objects.requireNonNull(watches.get(key));
    if (!waiters.isEmpty()) {
      waiters.removeFirst().signals().add(key.shard());
    }
    if (waiters.isEmpty()) {
      watches.remove(key);
    } else {
      watch(waiters.getFirst());
    }
  }
}
