package io.escrowmq.protocol.remoting;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.protocol.remoting.wire.Language;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.GroupDirectory.Consumer;
import io.escrowmq.spi.protocol.GroupDirectory.Producer;

/**
 * Converts clients and their connections to the JSON that admin tools expect.
 */
final class Connections {
  private Connections() {}

  static Object member(Consumer it) {
    return member(new Producer(it.connection(), it.clientId()));
  }

  /**
   * Returns an element of a connection list.
   */
  static Object member(Producer it) {
    return object(
        "clientAddr", TopicRequests.address(it.connection().remoteAddress()),
        "clientId", it.clientId(),
        "language", language(it.connection()).name(),
        "version", version(it.connection()));
  }

  /**
   * Returns an element of the table of all producers.
   */
  static Object producer(Producer it) {
    return object(
        "clientId", it.clientId(),
        "language", language(it.connection()).name(),
        "lastUpdateTimestamp", 0,
        "remoteIP", TopicRequests.address(it.connection().remoteAddress()),
        "version", version(it.connection()));
  }

  /**
   * Clients of other protocols have no remoting language or version.
   */
  private static Language language(ClientConnection connection) {
    return connection instanceof RemotingConnection remoting ? remoting.language() : Language.OTHER;
  }

  private static int version(ClientConnection connection) {
    return connection instanceof RemotingConnection remoting ? remoting.version() : 0;
  }
}
