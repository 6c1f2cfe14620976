package io.escrowmq.broker.members;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Which clients were heard of, on which connection, and when last. Thread-safe. */
public final class Clients {

  private final Map<Membership, Long> lastSeenNanos = new HashMap<>();
  private final Map<String, ClientConnection> byId = new HashMap<>();
  private final TimeSource time;
  private final long timeoutNanos;

  public Clients(TimeSource time, Duration timeout) {
    this.time = time;
    this.timeoutNanos = timeout.toNanos();
  }

  /**
   * Notes that a client was heard of. While one is connected, its id belongs to its user: answers
   * to its questions go to whoever has the id.
   */
  public synchronized void seen(Membership client) {
    ClientConnection known = byId.get(client.clientId());
    if (known != null
        && known.isOpen()
        && !known.equals(client.connection())
        && !userOf(known).equals(userOf(client.connection()))) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "the client id " + client.clientId() + " belongs to a client of another user",
          "Give this client an id of its own (setInstanceName), or stop the other one.");
    }
    lastSeenNanos.put(client, time.nanos());
    byId.put(client.clientId(), client.connection());
  }

  private static Optional<String> userOf(ClientConnection connection) {
    return connection.caller().flatMap(Caller::user).map(Principal::name);
  }

  public synchronized void forget(ClientConnection connection) {
    lastSeenNanos.keySet().removeIf(client -> client.connection().equals(connection));
    byId.values().removeIf(it -> it.equals(connection));
  }

  /** The newest connection of a client. */
  public synchronized Optional<ClientConnection> find(String clientId) {
    return Optional.ofNullable(byId.get(clientId));
  }

  /** Connections on which no client was heard for too long. */
  public synchronized List<ClientConnection> silent() {
    long now = time.nanos();
    Map<ClientConnection, Boolean> alive = new HashMap<>();
    lastSeenNanos.forEach((client, seen) ->
        alive.merge(client.connection(), now - seen < timeoutNanos, Boolean::logicalOr));
    List<ClientConnection> silent = new ArrayList<>();
    alive.forEach((connection, isAlive) -> {
      if (!isAlive) {
        silent.add(connection);
      }
    });
    return silent;
  }

  public synchronized long count() {
    return byId.size();
  }
}
