package io.escrowmq.node;

import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.SharedStore;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Which shards a server leaves or gives to others. For the thread of its {@link ShardKeeper}. */
final class ShardPlacement {

  private final SharedStore store;
  private final String server;
  private final RouteAges routes;
  private final int patience;
  private final Map<Integer, Integer> freeRounds = new ConcurrentHashMap<>();
  private volatile boolean drained;

  /** A free shard is left to others for {@code patience} rounds. */
  ShardPlacement(SharedStore store, String server, RouteAges routes, int patience) {
    this.store = store;
    this.server = server;
    this.routes = routes;
    this.patience = patience;
  }

  /** Whether this server is to be without shards; from any thread. */
  void drain(boolean wanted) {
    drained = wanted;
  }

  boolean isDrained() {
    return drained;
  }

  /** What there is; told in each round. */
  void look(List<ShardState> shards) {
    routes.look(shards);
    shards.stream()
        .filter(shard -> shard.current() && !shard.server().isEmpty())
        .forEach(shard -> freeRounds.remove(shard.shard()));
  }

  /** Asked in each round for a free shard; {@code hasMore} if another server has fewer shards. */
  boolean isForOthers(int shard, boolean hasMore) {
    boolean nobodyElseTakesIt = freeRounds.merge(shard, 1, Integer::sum) > patience;
    return (drained || hasMore) && !nobodyElseTakesIt && !store.placesShards();
  }

  /**
   * Whether a shard that is served here is to go to another server now: when clients know where all
   * the others are, which they use meanwhile, or at once if it takes no messages here.
   */
  boolean isToGo(int shard, List<ServerState> servers) {
    if (!routes.areKnownWithout(shard) && !takesNoMessages(shard)) {
      return false;
    }
    return store.placesShards()
        ? store.isWantedElsewhere(shard, drained)
        : servers.stream().anyMatch(other -> other.takesShards() && !other.name().equals(server));
  }

  private boolean takesNoMessages(int shard) {
    return store.replicas().stream()
        .filter(copies -> copies.shard() == shard)
        .anyMatch(copies ->
            copies
                .leader()
                .filter(leader -> leader.server().equals(server))
                .filter(leader -> copies.refusals().containsKey(leader.member()))
                .isPresent());
  }
}
