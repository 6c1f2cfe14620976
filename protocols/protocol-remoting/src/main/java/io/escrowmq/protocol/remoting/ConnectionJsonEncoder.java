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

  /** Returns an element of a connection list. */
  static Object member(Producer client) {
    return object(
        "clientAddr", TopicRouteHandler.address(client.connection().remoteAddress()),
        "clientId", client.clientId(),
        "language", language(client.connection()).name(),
        "version", version(client.connection()));
  }

  /** Returns an element of the table of all producers. */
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
