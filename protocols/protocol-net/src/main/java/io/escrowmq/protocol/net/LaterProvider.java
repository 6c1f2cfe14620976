package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.ProtocolProvider;

/**
 * A protocol that servers have beside RocketMQ's first one: it says who makes each call, and the
 * broker's own address is not one of its ports.
 */
public interface LaterProvider extends ProtocolProvider {

  @Override
  default boolean namesCallers() {
    return true;
  }

  @Override
  default boolean namesBrokersByAddress() {
    return false;
  }
}
