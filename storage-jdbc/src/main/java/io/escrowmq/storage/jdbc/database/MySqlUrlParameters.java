package io.escrowmq.storage.jdbc.database;

import static io.escrowmq.storage.jdbc.database.MySqlUrlVariants.strictness;
import static java.util.stream.Collectors.toSet;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates the parameters of a {@code jdbc:mysql:} URL, which are written for MySQL Connector/J,
 * into those of MariaDB Connector/J. The MariaDB driver ignores unknown parameters, so this class
 * reports them, and refuses those that concern security. Names are case-insensitive, as in the
 * MariaDB driver. Not thread-safe.
 */
final class MySqlUrlParameters {

  private static final Map<String, String> RENAMED =
      Map.of(
          "tlsversions", "enabledSslProtocolSuites",
          "enabledtlsprotocols", "enabledSslProtocolSuites",
          "tlsciphersuites", "enabledSslCipherSuites",
          "trustcertificatekeystoreurl", "trustStore",
          "trustcertificatekeystorepassword", "trustStorePassword",
          "trustcertificatekeystoretype", "trustStoreType",
          "clientcertificatekeystoreurl", "keyStore",
          "clientcertificatekeystorepassword", "keyStorePassword",
          "clientcertificatekeystoretype", "keyStoreType");

  /**
   * The parameters that are accepted without a warning, because they make no difference to the
   * engine. The engine has no date or time columns and reads no metadata, and it reconnects,
   * batches and caches statements by itself.
   */
  private static final Set<String> WITHOUT_EFFECT =
      names(
          "serverTimezone connectionTimeZone forceConnectionTimeZoneToSession useTimezone"
              + " useLegacyDatetimeCode useJDBCCompliantTimezoneShift zeroDateTimeBehavior"
              + " noDatetimeStringSync sendFractionalSeconds useInformationSchema"
              + " nullCatalogMeansCurrent nullNamePatternMatchesAll useOldAliasMetadataBehavior"
              + " autoReconnect autoReconnectForPools failOverReadOnly rewriteBatchedStatements"
              + " prepStmtCacheSqlLimit cacheResultSetMetadata cacheServerConfiguration"
              + " elideSetAutoCommits maintainTimeStats permitMysqlScheme useReadAheadInput");

  /**
   * The parameters whose value the engine fixes, each with the accepted spellings of that value.
   * Error messages show the first spelling.
   */
  private static final Map<String, List<String>> FIXED =
      Map.of(
          "useunicode", List.of("true", "yes"),
          "characterencoding", List.of("utf8", "utf-8", "utf8mb4"),
          "charactersetresults", List.of("utf8", "utf-8", "utf8mb4"),
          "tcpnodelay", List.of("true", "yes"),
          "useaffectedrows", List.of("false", "no"),
          "allowloadlocalinfile", List.of("false", "no"),
          "allowurlinlocalinfile", List.of("false", "no"),
          "autodeserialize", List.of("false", "no"));

  private static final Set<String> TLS =
      names(
          "sslMode useSSL requireSSL verifyServerCertificate trustServerCertificate"
              + " disableSslHostnameVerification");

  private static final Map<String, String> TLS_MODES =
      Map.of(
          "disabled",
          "disable",
          "required",
          "trust",
          "verify_ca",
          "verify-ca",
          "verify_identity",
          "verify-full",
          "verify_full",
          "verify-full",
          "false",
          "disable",
          "0",
          "disable",
          "true",
          "verify-full",
          "1",
          "verify-full");

  /** Matches the names of parameters without which a connection may be less protected. */
  private static final Pattern SECURITY =
      Pattern.compile("ssl|tls|cert|trust|keystore|verif|auth|socks|fips|crypt|secur");

  /** The options that MariaDB Connector/J reads, but omits from {@code getPropertyInfo}. */
  private static final Set<String> UNLISTED = names("userKey pwdKey password2 password3");

  /**
   * The known but unsupported parameters of MySQL Connector/J. Their names are safe to show,
   * because a known name is not a fragment of a password.
   */
  private static final Set<String> UNSUPPORTED =
      names(
          "maxReconnects initialTimeout useConfigs useCursorFetch queryInterceptors"
              + " statementInterceptors exceptionInterceptors profileSQL logger logSlowQueries"
              + " loadBalanceStrategy secondsBeforeRetrySource queriesBeforeRetrySource"
              + " socksProxyHost socksProxyPort useLocalTransactionState authenticationPlugins"
              + " defaultAuthenticationPlugin");

  private static final Pattern ESCAPES = Pattern.compile("(?:%[0-9A-Fa-f]{2})+");
  private static final Pattern PLAIN_NAME = Pattern.compile("[A-Za-z0-9_.-]{1,64}");

  private final Set<String> driverOptions = driverOptions();
  private final Map<String, String> translated = new HashMap<>();
  private final Map<String, String> tls = new HashMap<>();
  private final Map<String, String> forMariaDb = new HashMap<>();
  private final List<String> problems = new ArrayList<>();
  private boolean afterPassword;

  private MySqlUrlParameters() {}

  /**
   * Returns the parameters for the driver.
   *
   * @param given the names and values, in the order and spelling of the URL
   * @throws IllegalArgumentException if a security parameter cannot be honored; the message omits
   *     the parameter's value
   */
  static MySqlUrlVariants translate(Map<String, String> given) {
    MySqlUrlParameters parameters = new MySqlUrlParameters();
    // A URL from an XML file has &amp; between its parameters.
    given.forEach((name, value) -> parameters.add(name.replaceFirst("^amp;", ""), value));
    parameters.addTlsModes();
    return new MySqlUrlVariants(parameters.translated, parameters.forMariaDb, parameters.problems);
  }

  private void add(String name, String value) {
    String key = name.toLowerCase(Locale.ROOT);
    String word = decoded(value).toLowerCase(Locale.ROOT);
    List<String> allowed = FIXED.get(key);
    if (allowed != null) {
      if (!allowed.contains(word)) {
        problems.add(
            describe(name + " can only be " + allowed.getFirst() + ": correct or remove it"));
      }
    } else if (TLS.contains(key)) {
      tls.put(key, word);
    } else if (RENAMED.containsKey(key)) {
      pass(RENAMED.get(key), value);
    } else if (WITHOUT_EFFECT.contains(key)) {
      forMariaDb.put(name, value);
    } else if (driverOptions.contains(key) || UNLISTED.contains(key)) {
      pass(name, value);
    } else if (SECURITY.matcher(key).find()) {
      throw new IllegalArgumentException(describeUnknown(name, key));
    } else {
      problems.add(describeUnknown(name, key));
      forMariaDb.put(name, value); // a plugin of the driver may read the parameter
    }
    afterPassword |= key.contains("password");
  }

  private void pass(String name, String value) {
    translated.put(name, decoded(value));
    forMariaDb.put(name, value);
  }

  /**
   * Describes an unsupported parameter. An unknown name after the password is not shown, because
   * the name may be the rest of a password that contains an ampersand.
   */
  private String describeUnknown(String name, String key) {
    if (UNSUPPORTED.contains(key) || (!afterPassword && PLAIN_NAME.matcher(name).matches())) {
      return describe(name + " is not supported: remove it");
    }
    return "the database's URL has an unsupported parameter, whose name is not shown because it may be"
        + " part of a password: use the separate setting for the password to see the name";
  }

  private void addTlsModes() {
    String explicit = tls.get("sslmode");
    String mode = explicit == null ? legacyTlsMode() : TLS_MODES.getOrDefault(explicit, explicit);
    if (strictness(mode) < 0) {
      throw refused("sslMode must be DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY");
    }
    if (!mode.startsWith("verify") && hasTrustedCertificates()) {
      problems.add(
          describe(
              "sslMode must be VERIFY_CA or VERIFY_IDENTITY, or the trusted certificates that the URL"
                  + " names may not be checked"));
    }
    translated.put("sslMode", mode);
    boolean isDefault = explicit == null && mode.equals(DriverConnections.PREFERRED_TLS);
    String ofDriver = driverTlsMode();
    forMariaDb.put(
        "sslMode", isDefault || strictness(ofDriver) > strictness(mode) ? ofDriver : mode);
  }

  /**
   * Returns the TLS mode that MariaDB Connector/J would use, in which {@code useSSL=true} overrides
   * {@code sslMode}.
   */
  private String driverTlsMode() {
    if (!flag("useSSL").orElse(false)) {
      return "disable";
    }
    return flag("trustServerCertificate").orElse(false) ? "trust" : verifiedMode();
  }

  private boolean hasTrustedCertificates() {
    return translated.keySet().stream()
        .anyMatch(
            name -> names("trustStore serverSslCert").contains(name.toLowerCase(Locale.ROOT)));
  }

  /**
   * Derives the TLS mode from the parameters that predate {@code sslMode}, as MySQL Connector/J
   * does. One exception: {@code useSSL=true} alone verifies the server's certificate, because
   * MariaDB Connector/J does so, and a URL must not lose that protection.
   */
  private String legacyTlsMode() {
    Optional<Boolean> enabled = flag("useSSL");
    Optional<Boolean> verified = flag("verifyServerCertificate");
    if (!enabled.orElse(true)) {
      return "disable";
    }
    if (verified.orElse(false)) {
      return enabled.isPresent() ? verifiedMode() : "verify-ca";
    }
    if (enabled.isPresent()) {
      return verified.isPresent() || flag("trustServerCertificate").orElse(false)
          ? "trust"
          : verifiedMode();
    }
    return flag("requireSSL").orElse(false) ? "trust" : DriverConnections.PREFERRED_TLS;
  }

  private String verifiedMode() {
    return flag("disableSslHostnameVerification").orElse(false) ? "verify-ca" : "verify-full";
  }

  private Optional<Boolean> flag(String name) {
    return Optional.ofNullable(tls.get(name.toLowerCase(Locale.ROOT)))
        .map(value ->
            switch (value) {
              case "true", "yes", "1", "" -> true;
              case "false", "no", "0" -> false;
              default -> throw refused(name + " must be true or false");
            });
  }

  /**
   * Decodes percent-escapes as MySQL Connector/J does. A + and any other % stand for themselves.
   */
  private static String decoded(String value) {
    return ESCAPES
        .matcher(value)
        .replaceAll(escapes ->
            Matcher.quoteReplacement(URLDecoder.decode(escapes.group(), StandardCharsets.UTF_8)));
  }

  private static IllegalArgumentException refused(String reason) {
    return new IllegalArgumentException(describe(reason));
  }

  private static String describe(String reason) {
    return "in the database's URL, the parameter " + reason + " (see docs/operating/mysql.md)";
  }

  private static Set<String> driverOptions() {
    String url = "jdbc:mariadb://localhost";
    try {
      return Arrays.stream(DriverConnections.driver(url).getPropertyInfo(url, new Properties()))
          .map(option -> option.name.toLowerCase(Locale.ROOT))
          .collect(toSet());
    } catch (SQLException e) {
      throw new IllegalArgumentException("MariaDB Connector/J is not on the class path", e);
    }
  }

  private static Set<String> names(String list) {
    return Set.of(list.toLowerCase(Locale.ROOT).split(" "));
  }
}
