package io.escrowmq.server.sessions;

import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Secret;

/**
 * The session of a logged-in user.
 *
 * @param user the user at the time of the login
 * @param secret the secret of the login, which is needed to forward requests to other servers
 * @param csrf the token that modifying requests must present, and that pages of other sites cannot
 *     know
 */
public record LoginSession(Principal user, Secret secret, String csrf) {

  /** Omits the secret and the token. */
  @Override
  public String toString() {
    return "session of " + user;
  }
}
