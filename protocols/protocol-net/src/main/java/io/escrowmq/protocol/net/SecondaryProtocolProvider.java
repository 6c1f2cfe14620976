package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.ProtocolProvider;

/**
 * A protocol that is served in addition to RocketMQ's remoting protocol. Such a protocol identifies
 * the caller of each broker call, and its advertised address applies only to its own clients.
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
