package io.escrowmq.server.settings;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/** The settings for operators who log in at an OpenID Connect provider. */
public record OidcSettings(
    @Nullable String issuer,
    @Nullable Path tlsAuthority,
    @DefaultValue("false") boolean allowPlaintext,
    @Nullable String clientId,
    @Nullable String clientSecret,
    @Nullable Path clientSecretFile,
    @Nullable String audience,
    @DefaultValue("openid,profile") String scopes,
    @Nullable String nameClaim,
    @DefaultValue("groups") String groupsClaim,
    @DefaultValue RoleGroups roles,
    @DefaultValue("1m") Duration recheckInterval,
    @DefaultValue("5s") Duration timeout) {

  /** The prefix of these settings. */
  public static final String PREFIX = EscrowSettings.PREFIX + ".security.oidc.";

  public OidcSettings {
    LoginSettingsCheck.checkDurations(PREFIX, recheckInterval, timeout);
  }

  /** Whether operators can log in by OpenID Connect. */
  public boolean enabled() {
    return LoginSettingsCheck.isSet(issuer);
  }

  /** Returns the audience that an access token must name. */
  public String effectiveAudience() {
    return Objects.requireNonNull(LoginSettingsCheck.isSet(audience) ? audience : clientId);
  }

  /** Returns the name of the token claim that holds the operator's user name. */
  public String effectiveNameClaim() {
    return nameClaim == null || nameClaim.isEmpty() ? "preferred_username" : nameClaim;
  }

  /** Returns the scopes to request. */
  public List<String> scopeNames() {
    return ListSetting.split(scopes, "[,\\s]+");
  }

  /** Reads the client's secret; empty for a public client. */
  public String readClientSecret() {
    return Objects.requireNonNullElse(
        SecretFileReader.read(PREFIX + "client-secret-file", clientSecretFile, clientSecret), "");
  }

  /** Whether a setting is present that has no effect without {@link #issuer}. */
  boolean hasDetails() {
    return !roles.isEmpty()
        || Stream.of(tlsAuthority, clientId, clientSecret, clientSecretFile, audience, nameClaim)
            .anyMatch(LoginSettingsCheck::isSet);
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "OidcSettings[" + issuer + "]";
  }
}
