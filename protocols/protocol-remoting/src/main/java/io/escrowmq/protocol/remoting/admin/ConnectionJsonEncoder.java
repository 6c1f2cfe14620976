package io.escrowmq.protocol.remoting.admin;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.protocol.remoting.routes.TopicRouteHandler;
import io.escrowmq.protocol.remoting.wire.ClientLanguage;
import io.escrowmq.protocol.remoting.wire.ClientVersions;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ClientSoftware;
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

  private static ClientLanguage language(ClientConnection connection) {
    return connection instanceof RemotingClient remoting
        ? remoting.language()
        : ClientSoftware.parse(connection.clientDescription())
            .map(it -> languageOf(it.language()))
            .orElse(ClientLanguage.OTHER);
  }

  /** Converts a language of the gRPC protocol, which spells two names differently. */
  private static ClientLanguage languageOf(String name) {
    return switch (name) {
      case "GOLANG" -> ClientLanguage.GO;
      case "DOT_NET" -> ClientLanguage.DOTNET;
      default -> ClientLanguage.ofName(name);
    };
  }

  /**
   * Returns the number of the client's version. As in RocketMQ's proxy, a version without a number
   * is reported as the server's, because tools take 0 for RocketMQ 3.0.
   */
  private static int version(ClientConnection connection) {
    return connection instanceof RemotingClient remoting
        ? remoting.version()
        : ClientSoftware.parse(connection.clientDescription())
            .flatMap(it -> ClientVersions.numberOf(it.version()))
            .orElse(RemotingCommand.SERVER_VERSION);
  }
}
