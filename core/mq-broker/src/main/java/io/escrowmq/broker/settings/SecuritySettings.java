package io.escrowmq.broker.settings;

import io.escrowmq.broker.encryption.KeyRingSource;
import io.escrowmq.spi.protocol.security.User;
import java.time.Duration;
import java.util.Optional;

/**
 * The authentication and audit settings.
 *
 * @param enforced whether clients must authenticate; if false, every client may do everything
 * @param administrator a super user that always exists and is not stored; required if security is
 *     enforced
 * @param auditRetention how long audit log entries are retained
 * @param keys the keys with which users' secrets are encrypted in the store
 * @param maskedFields the JSON fields that operators do not see; applies only if security is
 *     enforced
 * @param certificateLogins whether a protocol accepts client certificates in place of secrets
 */
public record SecuritySettings(
    boolean enforced,
    Optional<User> administrator,
    Duration auditRetention,
    KeyRingSource keys,
    MaskedFields maskedFields,
    boolean certificateLogins) {

  /**
   * The default audit retention: more than a year, so that the log reaches back to the last annual
   * review.
   */
  public static final Duration AUDIT_RETENTION = Duration.ofDays(400);

  /** No authentication. */
  public static final SecuritySettings OPEN = new SecuritySettings(false, Optional.empty());

  /** Creates settings with the default audit retention. */
  public SecuritySettings(boolean enforced, Optional<User> administrator) {
    this(enforced, administrator, AUDIT_RETENTION);
  }

  /** Creates settings without encryption and without masked fields. */
  public SecuritySettings(boolean enforced, Optional<User> administrator, Duration auditRetention) {
    this(enforced, administrator, auditRetention, KeyRingSource.NONE, MaskedFields.NONE);
  }

  /** Creates settings for a server that accepts no client certificates. */
  public SecuritySettings(
      boolean enforced,
      Optional<User> administrator,
      Duration auditRetention,
      KeyRingSource keys,
      MaskedFields maskedFields) {
    this(enforced, administrator, auditRetention, keys, maskedFields, false);
  }

  public SecuritySettings {
    if (enforced && administrator.isEmpty()) {
      throw new IllegalArgumentException("security is enabled, but there is no administrator");
    }
  }
}
