package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.spi.protocol.security.Role;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import org.jspecify.annotations.Nullable;

/**
 * Checks the settings for LDAP and OpenID Connect. Contacts no provider, because the server must
 * start while a provider is down.
 */
final class LoginSettingsCheck {

  private static final String LDAP = LdapSettings.PREFIX;
  private static final String OIDC = OidcSettings.PREFIX;
  private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]");
  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration MAX_RECHECK_INTERVAL = Duration.ofHours(12);

  private LoginSettingsCheck() {}

  /**
   * Checks the settings and reads their files.
   *
   * @throws NodeStartException if a setting is missing or invalid, or would have no effect
   */
  static void check(AccessSettings security, boolean fourEyes) {
    LdapSettings ldap = security.ldap();
    OidcSettings oidc = security.oidc();
    require(
        ldap.enabled() || !ldap.hasDetails(),
        LDAP + "url",
        "it is missing, so the other LDAP settings would have no effect",
        "Set it, for example to ldaps://ldap.bank.example, or remove the other settings.");
    require(
        oidc.enabled() || !oidc.hasDetails(),
        OIDC + "issuer",
        "it is missing, so the other OpenID Connect settings would have no effect",
        "Set it to the provider's issuer URL, or remove the other settings.");
    require(
        security.enabled() || !(ldap.enabled() || oidc.enabled()),
        "escrowmq.security.enabled",
        "LDAP or OpenID Connect is configured, but without security nobody has to log in",
        "Enable security, with a local administrator: docs/operating/security.md.");
    if (ldap.enabled()) {
      checkConnection(ldap);
      checkSearches(ldap);
    }
    if (oidc.enabled()) {
      checkProvider(oidc);
      checkClaims(oidc);
    }
    if (fourEyes && oidc.roles().grantsSettle()) {
      checkFourEyes(ldap, oidc);
    }
  }

  static void checkDurations(String prefix, Duration recheckInterval, Duration timeout) {
    RangeValidator.of(prefix)
        .require(
            "recheck-interval",
            !recheckInterval.isNegative() && recheckInterval.compareTo(MAX_RECHECK_INTERVAL) <= 0,
            " must be 0s to 12h")
        .require(
            "timeout",
            timeout.compareTo(Duration.ofMillis(1)) >= 0 && timeout.compareTo(MAX_TIMEOUT) <= 0,
            " must be 1ms to 1m")
        .check();
  }

  static boolean isSet(@Nullable Object value) {
    return value != null && !value.toString().isEmpty();
  }

  private static void checkConnection(LdapSettings ldap) {
    for (String text : ldap.urls()) {
      URI url =
          url(
              LDAP + "url",
              text,
              "ldaps?://[^/?#@]+/?",
              "Write ldaps://HOST[:PORT] or ldap://HOST[:PORT]; the base DN belongs in user-base.");
      require(
          ldap.urls().getFirst().startsWith(url.getScheme() + ":"),
          LDAP + "url",
          "the list mixes ldap:// and ldaps://",
          "Use one kind of URL for all servers.");
      boolean ldaps = url.getScheme().equals("ldaps");
      require(
          !(ldaps && ldap.startTls()),
          LDAP + "start-tls",
          "a connection to an ldaps:// URL already uses TLS",
          "Remove start-tls, or use ldap://.");
      checkTls(LDAP, url, ldaps || ldap.startTls(), ldap.allowPlaintext(), ldap.tlsAuthority());
    }
    if (ldap.tlsAuthority() != null) {
      var _ = TrustedAuthorities.read(LDAP, ldap.tlsAuthority());
    }
    require(
        isSet(ldap.bindDn()) != ldap.readBindPassword().isEmpty(),
        LDAP + "bind-dn",
        "bind-dn and its password must be set together; without a password, a bind is anonymous",
        "Set bind-dn and bind-password-file, or neither for anonymous searches.");
  }

  private static void checkSearches(LdapSettings ldap) {
    checkDn(LDAP + "user-base", Objects.requireNonNullElse(ldap.userBase(), ""));
    checkFilter("user-filter", ldap.userFilter(), "\\{0}", "(uid={0})");
    checkFilter("group-filter", ldap.groupFilter(), "\\{[01]}", "(member={0})");
    if (isSet(ldap.groupBase()) || isSet(ldap.groupFilter())) {
      checkDn(LDAP + "group-base", Objects.requireNonNullElse(ldap.groupBase(), ""));
    }
    requireRoles(LDAP, ldap.roles());
    for (Role role : Role.values()) {
      ldap.roles().of(role).forEach(group -> checkDn(roleSetting(LDAP, role), group));
    }
  }

  private static void checkFilter(
      String setting, @Nullable String filter, String placeholder, String example) {
    if (filter == null || filter.isEmpty()) {
      return;
    }
    String rest = filter.replaceAll(placeholder, "");
    require(
        !rest.equals(filter)
            && rest.matches("\\([^{}]*\\)")
            && rest.replace("(", "").length() == rest.replace(")", "").length(),
        LDAP + setting,
        "'" + filter + "' is not a filter in balanced parentheses with a known placeholder",
        "Write a filter such as " + example + ".");
  }

  private static void checkDn(String setting, String text) {
    boolean valid;
    try {
      valid = !new LdapName(text).isEmpty();
    } catch (InvalidNameException | IllegalArgumentException _) {
      valid = false;
    }
    require(
        valid,
        setting,
        text.isEmpty() ? "it is missing" : "'" + text + "' is not a distinguished name",
        "Write the whole name, such as ou=staff,dc=bank,dc=example.");
  }

  private static void checkProvider(OidcSettings oidc) {
    URI issuer =
        url(
            OIDC + "issuer",
            Objects.requireNonNull(oidc.issuer()),
            "https?://(?!.*/\\.well-known/)[^?#@]+",
            "Write the value of 'issuer' in the provider's /.well-known/openid-configuration.");
    boolean tls = issuer.getScheme().equals("https");
    checkTls(OIDC, issuer, tls, oidc.allowPlaintext(), oidc.tlsAuthority());
    if (oidc.tlsAuthority() != null) {
      var _ = TrustedAuthorities.read(OIDC, oidc.tlsAuthority());
    }
    require(
        isSet(oidc.clientId()),
        OIDC + "client-id",
        "it is missing",
        "Register EscrowMQ as a client at the provider, and set the client's id.");
    String _ = oidc.readClientSecret();
    require(
        oidc.scopeNames().contains("openid")
            && oidc.scopeNames().stream().allMatch(scope -> scope.matches("[!#-\\[\\]-~]+")),
        OIDC + "scopes",
        "the list lacks 'openid', or a scope has an invalid character",
        "Write a list such as openid,profile.");
  }

  private static void checkClaims(OidcSettings oidc) {
    require(
        isSet(oidc.groupsClaim()),
        OIDC + "groups-claim",
        "it is empty",
        "Name a claim, such as groups or realm_access.roles.");
    requireRoles(OIDC, oidc.roles());
    for (Role role : Role.values()) {
      require(
          oidc.roles().of(role).stream().noneMatch(it -> it.contains(",") && !it.contains("=")),
          roleSetting(OIDC, role),
          "a comma does not separate groups",
          "Separate the groups by semicolons.");
    }
  }

  private static void checkFourEyes(LdapSettings ldap, OidcSettings oidc) {
    require(
        isSet(oidc.nameClaim()),
        OIDC + "name-claim",
        "the four-eyes rule tells people apart by this claim, and some providers let people change"
            + " their preferred_username",
        "Name a claim that people cannot change: sub, or preferred_username if names are fixed.");
    require(
        !ldap.roles().grantsSettle() || ldap.sameNamesAsOidc(),
        LDAP + "same-names-as-oidc",
        "both LDAP and OpenID Connect grant SETTLE or ADMIN, so a person with two names could"
            + " bypass the four-eyes rule",
        "Set it to true if ldap.name-attribute and oidc.name-claim have the same value for each"
            + " person. Otherwise grant these roles through only one of the two.");
  }

  private static void checkTls(
      String prefix, URI url, boolean tls, boolean allowPlaintext, @Nullable Object authority) {
    require(
        tls || allowPlaintext || LOOPBACK.matcher(url.getHost()).matches(),
        prefix + "allow-plaintext",
        "credentials would cross the network to " + url.getHost() + " without TLS",
        (prefix.equals(LDAP) ? "Use ldaps://, or set start-tls=true." : "Use https://.")
            + " For a trial, set allow-plaintext=true.");
    require(
        tls || authority == null,
        prefix + "tls-authority",
        "the connection to " + url.getHost() + " does not use TLS",
        "Switch TLS on, or remove the setting.");
  }

  private static URI url(String setting, String text, String form, String remedy) {
    URI url;
    try {
      url = new URI(text);
    } catch (URISyntaxException e) {
      throw invalid(setting, "the value is not a URL: " + e.getReason(), remedy);
    }
    require(
        text.matches(form) && url.getHost() != null, setting, "the URL has another form", remedy);
    return url;
  }

  private static void requireRoles(String prefix, RoleGroups roles) {
    require(
        !roles.isEmpty(),
        prefix + "roles",
        "no group has a role, so nobody could log in",
        "Set roles.look, roles.operate, roles.settle or roles.admin: docs/operating/login.md.");
  }

  private static String roleSetting(String prefix, Role role) {
    return prefix + "roles." + role.name().toLowerCase(Locale.ROOT);
  }

  private static void require(boolean satisfied, String setting, String why, String remedy) {
    if (!satisfied) {
      throw invalid(setting, why, remedy);
    }
  }

  private static NodeStartException invalid(String setting, String why, String remedy) {
    return new NodeStartException("The log-in of operators is not set up", setting, why, remedy);
  }
}
