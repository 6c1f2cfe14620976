package io.escrowmq.protocol.grpc;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.security.Caller;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Represents one long poll to the broker. It is closed when the client cancels the call, regardless
 * of the client's other calls.
 */
record WaitingConsumer(GrpcCaller from, BooleanSupplier open) implements ClientConnection {

  /**
   * The consumer also counts as closed while too many response bytes are unread, so it is skipped
   * before any message is leased to it.
   */
  static WaitingConsumer of(GrpcCaller from, StreamingCalls.Waiter<?> waiter) {
    return new WaitingConsumer(from, () -> waiter.isOpen() && from.memory().hasRoomToRespond(0));
  }

  @Override
  public String id() {
    return "grpc-" + from.clientId();
  }

  @Override
  public InetSocketAddress remoteAddress() {
    return from.address();
  }

  @Override
  public String clientDescription() {
    return from.description();
  }

  @Override
  public boolean isOpen() {
    return open.getAsBoolean();
  }

  @Override
  public boolean push(ServerPush push) {
    return false;
  }

  @Override
  public Optional<Caller> caller() {
    return from.user();
  }
}
