package io.escrowmq.protocol.remoting;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.protocol.remoting.wire.ClientLanguage;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.GroupDirectory.Consumer;
import io.escrowmq.spi.protocol.GroupDirectory.Producer;

/** Converts clients and their connections to the JSON that admin tools expect. */
final class ConnectionJsonEncoder {
  private ConnectionJsonEncoder() {}

  static Object member(Consumer client) {
    return member(new Producer(client.connection(), client.clientId()));
  }

  /** Returns one client's entry in the response that lists a group's connections. */
  static Object member(Producer client) {
    return object(
        "clientAddr", TopicRouteHandler.address(client.connection().remoteAddress()),
        "clientId", client.clientId(),
        "language", language(client.connection()).name(),
        "version", version(client.connection()));
  }

  /** Returns one producer's entry in the response to GET_ALL_PRODUCER_INFO. */
  static Object producer(Producer client) {
    return object(
        "clientId", client.clientId(),
        "language", language(client.connection()).name(),
        "lastUpdateTimestamp", 0,
        "remoteIP", TopicRouteHandler.address(client.connection().remoteAddress()),
        "version", version(client.connection()));
  }

  /** Returns the client's language, or OTHER for a client of another protocol. */
  private static ClientLanguage language(ClientConnection connection) {
    return connection instanceof RemotingConnection remoting
        ? remoting.language()
        : ClientLanguage.OTHER;
  }

  private static int version(ClientConnection connection) {
    return connection instanceof RemotingConnection remoting ? remoting.version() : 0;
  }
}
