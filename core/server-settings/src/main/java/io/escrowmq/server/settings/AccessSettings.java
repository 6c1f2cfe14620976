package io.escrowmq.server.settings;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/** The authentication and authorization settings. */
public record AccessSettings(
    @DefaultValue("false") boolean enabled,
    @Nullable String adminUser,
    @Nullable String adminSecret,
    @Nullable Path adminSecretFile,
    @Nullable Path encryptionKeyFile,
    @DefaultValue("30m") Duration sessionIdle,
    @DefaultValue("400d") Duration auditRetention,
    @DefaultValue("") String allowedHosts,
    @DefaultValue("") String maskedFields,
    @DefaultValue LdapSettings ldap,
    @DefaultValue OidcSettings oidc) {
  public AccessSettings {
    RangeValidator.of(EscrowSettings.PREFIX + ".security.")
        .positive("session-idle", sessionIdle)
        .positive("audit-retention", auditRetention)
        .check();
  }

  /** Returns the host names in the comma-separated setting {@code allowed-hosts}. */
  public List<String> allowedHostNames() {
    return ListSetting.split(allowedHosts, ",");
  }
}
