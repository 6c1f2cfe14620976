package io.escrowmq.server.rest;

import io.escrowmq.spi.protocol.security.User;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a new secret that is too short. The broker stores any secret, because imported users and
 * RocketMQ's tools bring secrets that clients already use.
 */
public final class NewSecretCheck {
  private NewSecretCheck() {}

  /** Throws an {@link ApiException} if the secret is present and too short. */
  public static void require(String user, @Nullable String secret) {
    if (secret != null && secret.length() < User.MIN_SECRET_LENGTH) {
      throw ApiException.invalid(
          "The secret of " + user + " is too short",
          "Use at least " + User.MIN_SECRET_LENGTH + " characters.");
    }
  }
}
