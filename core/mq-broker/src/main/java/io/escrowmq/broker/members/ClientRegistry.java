package io.escrowmq.broker.members;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks the known clients, their connections and the time of their last heartbeat. Thread-safe.
 */
public final class ClientRegistry {

  private final Map<ClientEndpoint, Long> lastSeenNanos = new HashMap<>();
  private final Map<String, ClientConnection> byId = new HashMap<>();
  private final TimeSource time;
  private final long timeoutNanos;

  public ClientRegistry(TimeSource time, Duration timeout) {
    this.time = time;
    this.timeoutNanos = timeout.toNanos();
  }

  /**
   * Records a heartbeat from a client. While a client is connected, its id is reserved for its
   * user, because replies to its request messages are routed by client id.
   */
  public synchronized void recordHeartbeat(ClientEndpoint client) {
    ClientConnection known = byId.get(client.clientId());
    if (known != null
        && known.isOpen()
        && !known.equals(client.connection())
        && !userOf(known).equals(userOf(client.connection()))) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "the client id " + client.clientId() + " belongs to a client of another user",
          "Give this client a unique id (setInstanceName), or stop the other client.");
    }
    lastSeenNanos.put(client, time.nanos());
    if (client.connection().isOpen()) {
      byId.put(client.clientId(), client.connection());
    }
  }

  private static Optional<String> userOf(ClientConnection connection) {
    return connection.caller().flatMap(Caller::user).map(Principal::name);
  }

  /** Forgets a connection. A client with other open connections stays known by the latest one. */
  public synchronized void remove(ClientConnection connection) {
    lastSeenNanos.keySet().removeIf(client -> client.connection().equals(connection));
    byId.values().removeIf(it -> it.equals(connection));
    lastSeenNanos.entrySet().stream()
        .filter(it -> !byId.containsKey(it.getKey().clientId()))
        .sorted(Map.Entry.<ClientEndpoint, Long>comparingByValue().reversed())
        .map(Map.Entry::getKey)
        .filter(client -> client.connection().isOpen())
        .toList()
        .forEach(client -> byId.putIfAbsent(client.clientId(), client.connection()));
  }

  /** Returns the client's most recent connection. */
  public synchronized Optional<ClientConnection> find(String clientId) {
    return Optional.ofNullable(byId.get(clientId));
  }

  /** Returns the connections on which every client has exceeded the heartbeat timeout. */
  public synchronized List<ClientConnection> timedOutConnections() {
    long now = time.nanos();
    Map<ClientConnection, Boolean> alive = new HashMap<>();
    lastSeenNanos.forEach((client, seen) ->
        alive.merge(client.connection(), now - seen < timeoutNanos, Boolean::logicalOr));
    alive.values().removeIf(isAlive -> isAlive);
    return List.copyOf(alive.keySet());
  }

  public synchronized long count() {
    return byId.size();
  }
}
