package io.escrowmq.server.settings;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/** The settings for operators who log in with the password of an LDAP directory. */
public record LdapSettings(
    @Nullable String url,
    @DefaultValue("false") boolean startTls,
    @Nullable Path tlsAuthority,
    @DefaultValue("false") boolean allowPlaintext,
    @Nullable String bindDn,
    @Nullable String bindPassword,
    @Nullable Path bindPasswordFile,
    @Nullable String userBase,
    @Nullable String userFilter,
    @Nullable String nameAttribute,
    @Nullable String groupBase,
    @Nullable String groupFilter,
    @DefaultValue RoleGroups roles,
    @DefaultValue("false") boolean sameNamesAsOidc,
    @DefaultValue("1m") Duration recheckInterval,
    @DefaultValue("5s") Duration timeout) {

  /** The prefix of these settings. */
  public static final String PREFIX = EscrowSettings.PREFIX + ".security.ldap.";

  public LdapSettings {
    LoginSettingsCheck.checkDurations(PREFIX, recheckInterval, timeout);
  }

  /** Whether operators can log in by LDAP. */
  public boolean enabled() {
    return !urls().isEmpty();
  }

  /** Returns the directory servers, in the order in which they are tried. */
  public List<String> urls() {
    return ListSetting.split(url, "[,\\s]+");
  }

  /** Reads the password of {@link #bindDn}; empty if there is none. */
  public String readBindPassword() {
    return Objects.requireNonNullElse(
        SecretFileReader.read(PREFIX + "bind-password-file", bindPasswordFile, bindPassword), "");
  }

  /** Whether a setting is present that has no effect without {@link #url}. */
  boolean hasDetails() {
    return startTls
        || !roles.isEmpty()
        || Stream.of(
                tlsAuthority,
                bindDn,
                bindPassword,
                bindPasswordFile,
                userBase,
                userFilter,
                nameAttribute,
                groupBase,
                groupFilter)
            .anyMatch(LoginSettingsCheck::isSet);
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return "LdapSettings[" + url + "]";
  }
}
