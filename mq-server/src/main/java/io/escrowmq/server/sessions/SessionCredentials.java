package io.escrowmq.server.sessions;

import io.escrowmq.spi.protocol.security.Principal;

/** The password or the tokens with which a session's user logged in. Need not be thread-safe. */
public interface SessionCredentials {

  /**
   * Returns the user as of now. May block to ask a directory or an OpenID provider.
   *
   * @throws io.escrowmq.http.api.HttpProblemException if the login is no longer valid, or cannot be
   *     checked
   */
  Verified verify();

  /**
   * A user whose credentials are valid.
   *
   * @param authorization the header by which another server authenticates a forwarded request
   */
  record Verified(Principal user, String authorization) {

    /** Omits the header. */
    @Override
    public String toString() {
      return "verified " + user;
    }
  }
}
