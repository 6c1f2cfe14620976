package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import java.net.InetSocketAddress;

/**
 * A client that has logged in.
 *
 * @param address its own, not that of a server that relays its connection
 */
public record Peer(Caller caller, String clientId, InetSocketAddress address) {

  /** Longest client id, as UTF-8. */
  public static final int MOST_ID_BYTES = 256;

  SessionKey key() {
    return new SessionKey(caller.user().map(Principal::name).orElse(""), clientId);
  }
}
