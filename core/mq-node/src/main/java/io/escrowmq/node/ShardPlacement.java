package io.escrowmq.node;

import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.SharedStore;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides which shards a server leaves or hands over to other servers. Used by the thread of the {@link ShardKeeper}.
 */
final class ShardPlacement {

  private final SharedStore store;
  private final String server;
  private final RouteAges routes;
  private final int patience;
  private final Map<Integer, Integer> freeRounds = new ConcurrentHashMap<>();
  private volatile boolean drained;

  /**
   * Creates a placement that leaves a free shard to other servers for {@code patience} rounds.
   */
  ShardPlacement(SharedStore store, String server, RouteAges routes, int patience) {
    this.store = store;
    this.server = server;
    this.routes = routes;
    this.patience = patience;
  }

  /**
   * Sets whether this server is drained. May be called from any thread.
   */
  void drain(boolean wanted) {
    drained = wanted;
  }

  boolean isDrained() {
    return drained;
  }

  /**
   * Records the current shard states. Called in each round.
   */
  void look(List<ShardState> shards) {
    routes.look(shards);
    shards.stream()
        .filter(shard -> shard.current() && !shard.server().isEmpty())
        .forEach(shard -> freeRounds.remove(shard.shard()));
  }

  /**
   * Whether to leave a free shard to other servers. Called in each round; {@code hasMore} is true if another server has fewer shards.
   */
  boolean isForOthers(int shard, boolean hasMore) {
    boolean nobodyElseTakesIt = freeRounds.merge(shard, 1, Integer::sum) > patience;
    return (drained || hasMore) && !nobodyElseTakesIt && !store.placesShards();
  }

  /**
   * Whether a locally served shard should move to another server. The move waits until clients know the addresses of all other shards, which they use in the meantime, unless the shard rejects messages here.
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
