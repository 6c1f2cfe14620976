package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.ProtocolProvider;

/**
 * A protocol that is served in addition to RocketMQ's remoting protocol. It identifies the caller
 * of each call, and the broker's own address is not one of its ports.
 */
public interface SecondaryProtocolProvider extends ProtocolProvider {

  @Override
  default boolean namesCallers() {
    return true;
  }

  @Override
  default boolean namesBrokersByAddress() {
    return false;
  }
}
