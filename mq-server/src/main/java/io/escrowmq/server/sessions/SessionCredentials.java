package io.escrowmq.server.sessions;

import io.escrowmq.spi.protocol.security.Principal;

/** The password or the tokens with which a session's user logged in. Need not be thread-safe. */
public interface SessionCredentials {

  /**
   * Checks that the credentials are still valid, and returns the user with the current roles. May
   * block to ask a directory or an OpenID provider.
   *
   * @throws io.escrowmq.http.api.HttpProblemException if the login is no longer valid, or cannot be
   *     checked
   */
  Verified verify();

  /**
   * A user whose credentials are valid.
   *
   * @param authorization the {@code Authorization} header for requests that are forwarded to
   *     another server on the user's behalf
   */
  record Verified(Principal user, String authorization) {

    /** Omits the header. */
    @Override
    public String toString() {
      return "verified " + user;
    }
  }
}
