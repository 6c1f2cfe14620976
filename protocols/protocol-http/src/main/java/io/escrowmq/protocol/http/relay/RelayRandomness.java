package io.escrowmq.protocol.http.relay;

import java.security.SecureRandom;

/** The source of the handshake's nonces. Thread-safe. */
public final class RelayRandomness {

  private final SecureRandom random = new SecureRandom();

  byte[] nonce() {
    byte[] nonce = new byte[RelayHandshake.NONCE_BYTES];
    random.nextBytes(nonce);
    return nonce;
  }
}
