package io.escrowmq.protocol.http.routing;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.http.api.routing.ShardResults;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.ShardOperations;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.TimeSource;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Counts a connection once in the cluster, on the shard that the user's name chooses. While that
 * shard is unavailable, the connection is admitted. Confined to the connection's event loop.
 */
final class ClusterConnectionQuota {

  /** A shard that has moved learns of the connection at the next renewal. */
  private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(30);

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

  private final BrokerRouter router;
  private final Channel connection;
  private final TimeSource time;
  private final Map<String, QuotaSlot> slots = new HashMap<>();

  private record QuotaSlot(int shard, long sinceNanos, CompletableFuture<Boolean> granted) {}

  ClusterConnectionQuota(BrokerRouter router, Channel connection, TimeSource time) {
    this.router = router;
    this.connection = connection;
    this.time = time;
  }

  CompletableFuture<?> require(HttpCaller caller) {
    String user = caller.userName();
    if (user.isEmpty()) {
      return completedFuture(true);
    }
    QuotaSlot slot = slots.get(user);
    if (slot == null) {
      int shard = Math.floorMod(user.hashCode(), Math.max(1, router.brokers().size()));
      slot = take(shard, caller);
      var _ =
          connection
              .closeFuture()
              .addListener(_ -> {
                var _ = router.call(shard, ShardOperations.COUNT_CONNECTION, caller, false);
              });
    } else if (slot.granted().isCompletedExceptionally()
        || time.nanos() - slot.sinceNanos() > RENEWAL_INTERVAL.toNanos()) {
      slot = take(slot.shard(), caller);
    }
    slots.put(user, slot);
    return slot.granted();
  }

  private QuotaSlot take(int shard, HttpCaller caller) {
    return new QuotaSlot(
        shard,
        time.nanos(),
        router
            .call(
                shard,
                ShardOperations.COUNT_CONNECTION,
                caller.withOpen(connection::isActive),
                true)
            .exceptionally(failure -> {
              if (ShardResults.has(failure, ErrorCode.THROTTLED)) {
                throw ShardResults.unwrap(failure);
              }
              return true;
            })
            .completeOnTimeout(true, CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
  }
}
