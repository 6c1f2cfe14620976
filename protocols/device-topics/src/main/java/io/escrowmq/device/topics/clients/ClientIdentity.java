package io.escrowmq.device.topics.clients;

import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import java.net.InetSocketAddress;

/**
 * An authenticated client.
 *
 * @param address the client's own address, not that of a server that relays the connection
 */
public record ClientIdentity(Caller caller, String clientId, InetSocketAddress address) {

  /** The maximum length of a client id, in UTF-8 bytes. */
  public static final int MAX_ID_BYTES = 256;

  public ClientIdentity {
    caller = caller.withClientId(clientId);
  }

  public SessionKey key() {
    return new SessionKey(caller.user().map(Principal::name).orElse(""), clientId);
  }
}
