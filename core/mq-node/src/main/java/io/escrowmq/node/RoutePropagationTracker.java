package io.escrowmq.node;

import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks whether clients have learned the shards' current addresses. Clients refresh routes
 * periodically and use the old addresses until then, so a producer would find no broker if all
 * shards moved within one refresh interval. Not thread-safe.
 */
final class RoutePropagationTracker {

  /**
   * The time after which all clients have refreshed their routes: the 30 s interval of official
   * clients, plus a margin.
   */
  static final Duration CLIENT_ROUTE_REFRESH = Duration.ofSeconds(35);

  private final TimeSource time;
  private final Duration minAge;
  private final Map<Integer, ShardAddress> addresses = new HashMap<>();

  private record ShardAddress(String address, long sinceNanos) {}

  RoutePropagationTracker(TimeSource time, Duration minAge) {
    this.time = time;
    this.minAge = minAge;
  }

  /** Records the current addresses of the shards. Called after each renewal of the leases. */
  void update(List<ShardState> shards) {
    long now = time.nanos();
    for (ShardState shard : shards) {
      String address = shard.current() ? shard.address() : "";
      addresses.compute(
          shard.shard(),
          (_, before) ->
              before != null && before.address().equals(address)
                  ? before
                  : new ShardAddress(address, now));
    }
  }

  /**
   * Whether every shard except {@code shard} has had its address long enough for all clients to
   * know it. Only then may {@code shard} move.
   */
  boolean areKnownWithout(int shard) {
    long now = time.nanos();
    return addresses.entrySet().stream()
        .filter(shardAddress -> shardAddress.getKey() != shard)
        .map(Map.Entry::getValue)
        .allMatch(shardAddress ->
            !shardAddress.address().isEmpty()
                && now - shardAddress.sinceNanos() >= minAge.toNanos());
  }
}
