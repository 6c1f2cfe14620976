package io.escrowmq.node.isolation;

import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.StorageException;
import java.util.List;
import java.util.Set;

/**
 * The last known state of the cluster. {@code error} is the reason why the state could not be
 * refreshed, or empty; {@code remedy} applies to that reason.
 *
 * @param unavailable the shards in failed databases, if the store has several
 */
public record ClusterView(
    List<ShardState> shards,
    List<ServerState> servers,
    String error,
    String remedy,
    Set<Integer> unavailable) {

  private ClusterView(
      List<ShardState> shards, List<ServerState> servers, String error, String remedy) {
    this(shards, servers, error, remedy, Set.of());
  }

  /** Creates a view with the default remedy, which assumes that the database is unreachable. */
  public ClusterView(List<ShardState> shards, List<ServerState> servers, String error) {
    this(
        shards,
        servers,
        error,
        "Check that the database is up and reachable; the server then recovers automatically.");
  }

  public ClusterView failed(StorageException failure) {
    String reason = String.valueOf(failure.getMessage());
    return !failure.remedy().isEmpty()
        ? new ClusterView(shards, servers, reason, failure.remedy())
        : new ClusterView(shards, servers, reason);
  }

  public boolean servesAnyShard() {
    return shards.stream().anyMatch(ShardState::isServed);
  }

  public boolean hasServerWithoutShard() {
    return servers.stream()
        .anyMatch(server ->
            shards.stream().noneMatch(it -> it.isServed() && it.server().equals(server.name())));
  }
}
