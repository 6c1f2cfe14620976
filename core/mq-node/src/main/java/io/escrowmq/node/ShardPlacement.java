package io.escrowmq.node;

import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.SharedStore;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides which free shards this server leaves to other servers, and which of its own shards it
 * hands over. Used by the thread of the {@link ShardLeaseManager}.
 */
final class ShardPlacement {

  private final SharedStore store;
  private final String server;
  private final RoutePropagationTracker routes;
  private final int maxFreeRounds;
  private final Map<Integer, Integer> freeRounds = new ConcurrentHashMap<>();
  private final UnreadableShardMonitor unreadable;
  private volatile boolean drained;

  /**
   * Creates a placement. A shard that no other server has acquired after {@code maxFreeRounds}
   * lease renewals is acquired by this server, even if this server is drained or more loaded.
   */
  ShardPlacement(
      SharedStore store, String server, RoutePropagationTracker routes, int maxFreeRounds) {
    this.store = store;
    this.server = server;
    this.routes = routes;
    this.maxFreeRounds = maxFreeRounds;
    this.unreadable = new UnreadableShardMonitor(store);
  }

  UnreadableShardMonitor unreadableShards() {
    return unreadable;
  }

  /** Whether other servers may hand shards to this server. */
  boolean takesShards() {
    return !drained && unreadable.refusal().isEmpty();
  }

  /** Sets whether this server is drained. May be called from any thread. */
  void drain(boolean wanted) {
    drained = wanted;
  }

  boolean isDrained() {
    return drained;
  }

  /** Records the current shard states. Called after each renewal of the leases. */
  void update(List<ShardState> shards) {
    routes.update(shards);
    shards.stream()
        .filter(shard -> shard.current() && !shard.server().isEmpty())
        .forEach(shard -> freeRounds.remove(shard.shard()));
  }

  /**
   * Whether to leave a free shard to other servers. Called once per lease renewal; {@code hasMore}
   * is true if another server has fewer shards.
   */
  boolean shouldLeaveToOthers(int shard, boolean hasMore) {
    boolean unclaimed = freeRounds.merge(shard, 1, Integer::sum) > maxFreeRounds;
    // A leader must acquire even an unreadable shard: only the release passes the leadership on.
    return !store.placesShards()
        && (unreadable.isUnreadable(shard) || ((drained || hasMore) && !unclaimed));
  }

  /**
   * Whether a locally served shard should move to another server. The move waits until clients know
   * the addresses of all other shards, because clients use those shards during the move. The wait
   * is skipped if this server rejects the shard's messages, for example on a full disk.
   */
  boolean shouldHandOver(int shard, List<ServerState> servers) {
    if (!routes.areKnownWithout(shard) && !rejectsMessages(shard)) {
      return false;
    }
    return store.placesShards()
        ? store.isWantedElsewhere(shard, drained)
        : servers.stream().anyMatch(other -> other.takesShards() && !other.name().equals(server));
  }

  private boolean rejectsMessages(int shard) {
    return store.replicas().stream()
        .filter(shardReplicas -> shardReplicas.shard() == shard)
        .anyMatch(shardReplicas ->
            shardReplicas
                .leader()
                .filter(leader -> leader.server().equals(server))
                .filter(leader -> shardReplicas.refusals().containsKey(leader.member()))
                .isPresent());
  }
}
