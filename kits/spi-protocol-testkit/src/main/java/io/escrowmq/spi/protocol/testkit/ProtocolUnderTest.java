package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.storage.MessageFormat;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A protocol as its clients see it: all that the kit must know of it. Everything is asked for
 * unless the protocol says that it cannot, and why. Thread-safe; a record will do.
 */
public interface ProtocolUnderTest {

  /** Its name in reports, and on the kit's own nodes the id of its provider. */
  String id();

  /** The role of the listener that clients connect to, see {@link ServerUnderTest#address}. */
  default String role() {
    return id();
  }

  /** The provider's options on the kit's own nodes; any free port will do. */
  default Map<String, String> options() {
    return Map.of("port", "0");
  }

  /** What its clients cannot send, each with the reason; a try must be refused. */
  default Map<MessageKind, String> cannotSend() {
    return Map.of();
  }

  /** Longest body of a message; the server's default, unless the protocol has a lower limit. */
  default int mostBodyBytes() {
    return 4 * 1024 * 1024;
  }

  /** Longest property, its name included. */
  default int mostPropertyBytes() {
    return MessageFormat.MAX_PROPERTIES_BYTES;
  }

  /** Whether its listener takes datagrams, and no connections. */
  default boolean overDatagrams() {
    return false;
  }

  /** Why its clients cannot receive; empty if they can. */
  default Optional<String> cannotReceive() {
    return Optional.empty();
  }

  /**
   * A client that sends, on a connection of its own.
   *
   * @throws Exception if the server refuses it already now; the reason of the server is in its
   *     messages
   */
  Sender sender(ServerUnderTest server, Login login) throws Exception;

  /**
   * A client that receives, begins with the oldest message, and acknowledges each one after the
   * inbox had it.
   *
   * @param inbox may be called by several threads at once
   * @return ends the client
   * @throws Exception as {@link #sender} does
   */
  AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox)
      throws Exception;

  /**
   * What a receiver wants.
   *
   * @param inOrder messages with one ordering key one after the other, as they were sent
   */
  record Wish(String topic, String consumerGroup, boolean inOrder) {}
}
