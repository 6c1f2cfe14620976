package io.escrowmq.server.testing;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.storage.QueueId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records the heartbeats and lock renewals of clients, and replays them when a test advances the
 * clock. Live clients would have sent them during the skipped time; without them, the server would
 * consider the clients dead. Thread-safe.
 */
final class KeepAliveReplayer {

  private record Client(ClientConnection connection, String id) {}

  private record Member(String group, String clientId) {}

  private final Map<Client, Runnable> heartbeats = new ConcurrentHashMap<>();
  private final Map<Member, Runnable> locks = new ConcurrentHashMap<>();

  void onHeartbeat(GroupServices groups, ClientConnection connection, Heartbeat heartbeat) {
    heartbeats.put(
        new Client(connection, heartbeat.clientId()),
        () -> {
          boolean _ = groups.heartbeat(connection, heartbeat);
        });
  }

  void locked(ConsumeServices consuming, String group, String client, Collection<QueueId> queues) {
    List<QueueId> held = List.copyOf(queues);
    locks.put(
        new Member(group, client),
        () -> {
          var _ = consuming.lock(group, client, held);
        });
  }

  /**
   * Stops replaying the heartbeat and the locks of a client that left a group. The client's next
   * real heartbeat, which lists its remaining groups, is recorded again.
   */
  void left(ClientConnection connection, String clientId) {
    heartbeats.remove(new Client(connection, clientId));
    locks.keySet().removeIf(member -> member.clientId().equals(clientId));
  }

  void unlocked(String group, String clientId) {
    locks.remove(new Member(group, clientId));
  }

  void closed(ClientConnection connection) {
    heartbeats.keySet().removeIf(client -> client.connection().equals(connection));
  }

  void replay() {
    heartbeats.forEach((client, heartbeat) -> {
      if (client.connection().isOpen()) {
        heartbeat.run();
      }
    });
    locks.values().forEach(Runnable::run);
  }
}
