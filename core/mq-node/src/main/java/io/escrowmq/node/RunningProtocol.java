package io.escrowmq.node;

import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.ProtocolServer;

/**
 * A started protocol and its id. For the listener of an additional broker name, the id is the
 * protocol id followed by {@code @name}.
 */
record RunningProtocol(String id, ProtocolProvider provider, ProtocolServer server) {

  /** Returns {@code @name}, or an empty string for the broker's own name. */
  String nameSuffix() {
    int at = id.indexOf('@');
    return at < 0 ? "" : id.substring(at);
  }
}
