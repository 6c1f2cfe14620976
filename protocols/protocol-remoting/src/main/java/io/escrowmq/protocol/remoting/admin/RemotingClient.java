package io.escrowmq.protocol.remoting.admin;

import io.escrowmq.protocol.remoting.wire.ClientLanguage;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.PopRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A client that is connected through the remoting protocol. Thread-safe. */
public interface RemotingClient extends ClientConnection {

  /**
   * The client's response.
   *
   * @param command the header
   * @param body a copy of the body
   */
  record Reply(RemotingCommand command, ByteBuffer body) {}

  /** Returns the language in the client's latest request. */
  ClientLanguage language();

  /** Returns the version number in the client's latest request. */
  int version();

  /**
   * Sends a request to the client. The result fails after the timeout, or if the connection closes.
   */
  CompletableFuture<Reply> sendRequest(
      int code, Map<String, String> fields, List<ByteBuffer> body, Duration timeout);

  /** The pops of the official push consumer always wait, and those of the light client never do. */
  @Override
  default boolean mayDropAtRetryLimit(PopRequest pop) {
    return pop.waitMs() > 0 && !pop.ordered();
  }
}
