package io.escrowmq.protocol.http.routing;

import io.escrowmq.protocol.http.shard.ShardEndpoint;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The shards that are served in this process, by server. Thread-safe. */
public final class LocalShardRegistry {

  private final Map<ShardKey, ShardEndpoint> endpoints = new ConcurrentHashMap<>();

  private record ShardKey(ShardDirectory server, String broker) {}

  public void add(ShardDirectory server, ShardEndpoint endpoint) {
    endpoints.put(new ShardKey(server, endpoint.services().identity().name()), endpoint);
  }

  public void remove(ShardEndpoint endpoint) {
    endpoints.forEach((key, _) -> endpoints.remove(key, endpoint));
  }

  @Nullable ShardEndpoint find(ShardDirectory server, String broker) {
    return endpoints.get(new ShardKey(server, broker));
  }
}
