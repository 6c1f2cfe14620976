package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.storage.MessageFormat;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Describes a protocol to the kit from the perspective of its clients. The kit tests every feature
 * unless the protocol declares it as unsupported and gives a reason. Implementations must be
 * thread-safe; a record is sufficient.
 */
public interface ProtocolUnderTest {

  /**
   * Returns the name of the protocol in test reports. If {@link KitNodes} starts the servers, the
   * name must be the id of the protocol's provider.
   */
  String id();

  /**
   * Returns the role of the listener that clients connect to; see {@link ServerUnderTest#address}.
   */
  default String role() {
    return id();
  }

  /**
   * Returns the options with which {@link KitNodes} starts the protocol's provider. The default
   * lets the listener pick a free port.
   */
  default Map<String, String> options() {
    return Map.of("port", "0");
  }

  /**
   * Returns the kinds of message that clients cannot send, each with the reason. An attempt to send
   * one must be rejected.
   */
  default Map<MessageKind, String> cannotSend() {
    return Map.of();
  }

  /**
   * Returns the maximum size of a message body in bytes: the server's default, unless the protocol
   * has a lower limit.
   */
  default int mostBodyBytes() {
    return 4 * 1024 * 1024;
  }

  /** Returns the maximum size of a property in bytes, including its name. */
  default int mostPropertyBytes() {
    return MessageFormat.MAX_PROPERTIES_BYTES;
  }

  /** Whether the listener accepts datagrams instead of connections. */
  default boolean overDatagrams() {
    return false;
  }

  /** Returns the reason why clients cannot receive, or empty if they can. */
  default Optional<String> cannotReceive() {
    return Optional.empty();
  }

  /**
   * Creates a sending client with its own connection.
   *
   * @throws Exception if the server rejects the client before its first send, for example at login;
   *     the messages of the exception and its causes contain the server's reason
   */
  Sender sender(ServerUnderTest server, Login login) throws Exception;

  /**
   * Creates a receiving client that starts at the oldest message and acknowledges each message
   * after the callback has returned.
   *
   * @param inbox the callback for messages, which may be called by several threads concurrently
   * @return a handle that closes the client
   * @throws Exception in the same cases as {@link #sender}
   */
  AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox)
      throws Exception;

  /**
   * The subscription of a receiver: the topic to read, and the consumer group to read it with.
   *
   * @param inOrder whether messages with the same ordering key are delivered one at a time, in the
   *     order in which they were sent
   */
  record Wish(String topic, String consumerGroup, boolean inOrder) {}
}
