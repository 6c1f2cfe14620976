package io.escrowmq.node;

import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks whether clients have learned the shards' current addresses. Clients refresh routes periodically and use the old addresses until then, so a producer would find no broker if all shards moved within one refresh interval. Not thread-safe.
 */
final class RouteAges {

  /**
   * Official clients refresh their routes every 30 s.
   */
  static final Duration CLIENTS_ASK_WITHIN = Duration.ofSeconds(35);

  private final TimeSource time;
  private final Duration wanted;
  private final Map<Integer, Place> places = new HashMap<>();

  private record Place(String address, long sinceNanos) {}

  RouteAges(TimeSource time, Duration wanted) {
    this.time = time;
    this.wanted = wanted;
  }

  /**
   * Records the current addresses of the shards. Called in each round.
   */
  void look(List<ShardState> shards) {
    long now = time.nanos();
    for (ShardState shard : shards) {
      String address = shard.current() ? shard.address() : "";
      places.compute(
          shard.shard(),
          (_, before) ->
              before != null && before.address().equals(address)
                  ? before
                  : new Place(address, now));
    }
  }

  /**
   * Whether clients know the addresses of all other shards, so that this shard may move.
   */
  boolean areKnownWithout(int shard) {
    long now = time.nanos();
    return places.entrySet().stream()
        .filter(place -> place.getKey() != shard)
        .map(Map.Entry::getValue)
        .allMatch(
            place -> !place.address().isEmpty() && now - place.sinceNanos() >= wanted.toNanos());
  }
}
