package io.escrowmq.node;

import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Whether clients know where the shards are. They ask for routes now and then, and else look for a
 * broker where it was: if all moved meanwhile, a sender would find none. For one thread.
 */
final class RouteAges {

  /** Official clients ask every 30 s. */
  static final Duration CLIENTS_ASK_WITHIN = Duration.ofSeconds(35);

  private final TimeSource time;
  private final Duration wanted;
  private final Map<Integer, Place> places = new HashMap<>();

  private record Place(String address, long sinceNanos) {}

  RouteAges(TimeSource time, Duration wanted) {
    this.time = time;
    this.wanted = wanted;
  }

  /** Where the shards are now; asked for in each round. */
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

  /** True if clients find every other shard, so that this one may move. */
  boolean areKnownWithout(int shard) {
    long now = time.nanos();
    return places.entrySet().stream()
        .filter(place -> place.getKey() != shard)
        .map(Map.Entry::getValue)
        .allMatch(
            place -> !place.address().isEmpty() && now - place.sinceNanos() >= wanted.toNanos());
  }
}
