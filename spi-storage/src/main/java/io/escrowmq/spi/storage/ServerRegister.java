package io.escrowmq.spi.storage;

import java.time.Duration;
import java.util.List;

/**
 * The registry of the servers that share a store. Blocking and thread-safe. Every method throws
 * {@link StorageException.Unavailable} if the store does not respond.
 *
 * <p>Cost: each method accesses at most one entry for each server.
 */
public interface ServerRegister {

  /** Returns the servers whose last {@link #announce} has not expired, ordered by name. */
  List<ServerState> servers();

  /** Registers this server as alive for the given time. */
  void announce(ServerState self, Duration timeToLive);

  /** Removes the registration made by {@link #announce}. */
  void leave(String server);

  /**
   * A live server.
   *
   * @param name the name of the server's process
   * @param address the address of its name server, {@code host:port}
   * @param http the address of its admin API, {@code host:port}; empty if not yet available
   * @param takesShards false while the server cannot open shards and should be assigned none
   */
  record ServerState(String name, String address, String http, boolean takesShards) {}

  /**
   * Whether this server has lost contact with most of the other servers. Cheap.
   *
   * @return always false if servers discover each other through a database, whose outage causes
   *     exceptions instead
   */
  default boolean isCutOff() {
    return false;
  }
}
