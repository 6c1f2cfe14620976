package io.escrowmq.broker.settings;

import io.escrowmq.spi.protocol.security.User;
import java.time.Duration;
import java.util.Optional;

/**
 * Whether clients are asked who they are.
 *
 * @param enforced false: everybody may do everything
 * @param administrator a super user that is always there and not stored; must be there if enforced
 * @param secretsReadable whether super users may be shown the secrets of users
 * @param auditRetention how long it is known what operators changed
 */
public record SecuritySettings(
    boolean enforced,
    Optional<User> administrator,
    boolean secretsReadable,
    Duration auditRetention) {

  /** More than a year, so that the last yearly review can be followed. */
  public static final Duration AUDIT_RETENTION = Duration.ofDays(400);

  /** Nobody is asked. */
  public static final SecuritySettings OPEN = new SecuritySettings(false, Optional.empty(), false);

  /** With the usual memory. */
  public SecuritySettings(boolean enforced, Optional<User> administrator, boolean secretsReadable) {
    this(enforced, administrator, secretsReadable, AUDIT_RETENTION);
  }

  public SecuritySettings {
    if (enforced && administrator.isEmpty()) {
      throw new IllegalArgumentException("security is on but there is no administrator");
    }
  }
}
