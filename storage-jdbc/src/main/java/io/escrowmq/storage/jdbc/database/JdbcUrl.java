package io.escrowmq.storage.jdbc.database;

import io.escrowmq.tables.internal.DatabaseTls;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A JDBC URL, split from its parameters. Drivers repeat the URL in errors and logs, and the
 * parameters may include a password, so drivers get the parameters separately. A URL with a
 * password outside the parameters is rejected, with an error that does not quote the URL.
 *
 * @param text the URL without the parts that may be secret; safe to show
 * @param parameters the remaining parameters, as the driver would parse them
 * @param mySql present for a {@code jdbc:mysql:} URL, whose meaning depends on the database product
 */
public record JdbcUrl(
    String text, Map<String, String> parameters, Optional<MySqlUrlVariants> mySql) {

  private static final Pattern SCHEME = Pattern.compile("jdbc:[a-z0-9+]+:");
  private static final String HOST = "(?:\\[[0-9A-Fa-f:.%]+]|[^/@:?,;=()\\s]*)(?::\\d+)?";
  private static final String DATABASE = "[^/@;=]*";

  /**
   * The URL grammar of PostgreSQL's driver, in which a URL without hosts is the name of a local
   * database.
   */
  private static final Pattern POSTGRESQL =
      Pattern.compile(
          "jdbc:postgresql:(?://%s(?:,%s)*/%s|///?|%s)"
              .formatted(HOST, HOST, DATABASE, "[^/@:;=]*"));

  private static final String ADDRESS = "address=(?:\\([A-Za-z]+=[^()@]*\\))+";
  private static final Pattern MARIADB =
      Pattern.compile(
          "jdbc:mariadb:(?:[A-Za-z-]+:)?//(?:%s|%s)(?:,(?:%s|%s))*(?:/%s)?"
              .formatted(ADDRESS, HOST, ADDRESS, HOST, DATABASE));

  private static final String MYSQL = "jdbc:mysql:";

  /** Matches the hosts of a remote H2, or a file, whose name may contain any character. */
  private static final Pattern H2 =
      Pattern.compile("jdbc:h2:(?:(?:tcp|ssl)://[^@]*|(?!tcp:|ssl:).*)");

  /** Matches a password in a place where the driver does not expect one. */
  private static final Pattern MISPLACED =
      Pattern.compile("(?:pass|pwd|secret)[a-z_]*=", Pattern.CASE_INSENSITIVE);

  /** The parameters that PostgreSQL's driver reads only from the URL. */
  private static final List<String> POSTGRESQL_ADDRESS_PARAMETERS =
      List.of("service", "host", "port", "dbname");

  public JdbcUrl {
    parameters = Map.copyOf(parameters);
  }

  JdbcUrl(String text, Map<String, String> parameters) {
    this(text, parameters, Optional.empty());
  }

  /**
   * Parses a URL.
   *
   * @throws IllegalArgumentException if no supported driver accepts the URL, or if it may have a
   *     password in a place that would be shown; the message contains no part of the URL except its
   *     vendor
   */
  public static JdbcUrl of(String url) {
    String known = DatabaseTls.withDefaultMode(url.strip());
    if (known.startsWith("jdbc:postgresql:")) {
      return ofPostgresql(known);
    }
    if (known.startsWith("jdbc:mariadb:")) {
      String[] halves = known.split("\\?", 2);
      return new JdbcUrl(
          checked(halves[0], MARIADB, "jdbc:mariadb://host:3306/database?name=value&name=value"),
          parameters(halves, false));
    }
    if (known.startsWith(MYSQL)) {
      String[] halves = ("jdbc:mariadb:" + known.substring(MYSQL.length())).split("\\?", 2);
      String address =
          checked(halves[0], MARIADB, "jdbc:mysql://host:3306/database?name=value&name=value");
      MySqlUrlVariants variants = MySqlUrlParameters.translate(parameters(halves, false));
      return new JdbcUrl(address, variants.forMySql(), Optional.of(variants));
    }
    if (known.startsWith("jdbc:h2:")) {
      return ofH2(known);
    }
    Matcher scheme = SCHEME.matcher(known);
    throw new IllegalArgumentException(
        "no dialect for "
            + (scheme.lookingAt() ? scheme.group() : "a URL that does not begin with jdbc:")
            + ": the jdbc engine runs on jdbc:postgresql:, jdbc:mysql: (also for TiDB and"
            + " OceanBase), jdbc:mariadb: and jdbc:h2:");
  }

  private static JdbcUrl ofPostgresql(String url) {
    String[] halves = url.split("\\?", 2);
    String address =
        checked(
            halves[0], POSTGRESQL, "jdbc:postgresql://host:5432/database?name=value&name=value");
    Map<String, String> separate = parameters(halves, true);
    StringBuilder text = new StringBuilder(address);
    for (String name : POSTGRESQL_ADDRESS_PARAMETERS) {
      String value = separate.remove(name);
      if (value != null) {
        text.append(text.indexOf("?") < 0 ? '?' : '&')
            .append(name)
            .append('=')
            .append(URLEncoder.encode(value, StandardCharsets.UTF_8));
      }
    }
    return new JdbcUrl(text.toString(), separate);
  }

  private static Map<String, String> parameters(String[] halves, boolean encoded) {
    Map<String, String> found = new LinkedHashMap<>();
    if (halves.length > 1) {
      for (String parameter : halves[1].split("&", -1)) {
        int equals = parameter.indexOf('=');
        String value = equals < 0 ? "" : parameter.substring(equals + 1);
        if (!parameter.isEmpty()) {
          found.put(
              equals < 0 ? parameter : parameter.substring(0, equals),
              encoded ? decoded(value) : value);
        }
      }
    }
    return found;
  }

  private static String decoded(String value) {
    try {
      return URLDecoder.decode(value, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      // The value may be a password, so omit it, and also the cause, which quotes part of it.
      throw new IllegalArgumentException(
          "a parameter of the database's URL has an invalid percent-encoding: write %25 for"
              + " a literal %");
    }
  }

  /**
   * Parses an H2 URL. The settings stay in the URL, because H2 reports invalid settings only there.
   * The password and all settings after it become separate parameters, because the later settings
   * may be the rest of a password that contains a semicolon.
   */
  private static JdbcUrl ofH2(String url) {
    List<String> settings = settings(url);
    String form = "jdbc:h2:file:./folder/name;NAME=value;NAME=value";
    StringBuilder text = new StringBuilder(checked(settings.getFirst(), H2, form));
    Map<String, String> separate = new LinkedHashMap<>();
    for (String setting : settings.subList(1, settings.size())) {
      int equals = setting.indexOf('=');
      if (equals <= 0 && !setting.isEmpty()) {
        throw refused(form + ", with \\; for a ; in a value");
      }
      if (equals > 0
          && (!separate.isEmpty() || setting.toLowerCase(Locale.ROOT).startsWith("password="))) {
        separate.put(
            setting.substring(0, equals).toLowerCase(Locale.ROOT),
            setting.substring(equals + 1).replaceAll("\\\\(.)", "$1"));
      } else if (equals > 0) {
        text.append(';').append(withoutPassword(setting, form));
      }
    }
    return new JdbcUrl(text.toString(), separate);
  }

  /**
   * Rejects a setting whose value contains the password setting. That happens if the value ends in
   * a backslash, as a Windows path may, because the backslash escapes the next semicolon.
   */
  private static String withoutPassword(String setting, String form) {
    if (setting.toLowerCase(Locale.ROOT).contains(";password=")) {
      throw refused(form + ", with \\\\ for a \\ in a value");
    }
    return setting;
  }

  /** Splits the URL at unescaped semicolons, without unescaping the parts. */
  private static List<String> settings(String url) {
    List<String> parts = new ArrayList<>();
    int begin = 0;
    int settings = url.indexOf(';');
    for (int at = 0; at < url.length(); at++) {
      if (url.charAt(at) == ';') {
        parts.add(url.substring(begin, at));
        begin = at + 1;
      } else if (url.charAt(at) == '\\' && settings >= 0 && at > settings) {
        at++;
      }
    }
    parts.add(url.substring(begin));
    return parts;
  }

  private static String checked(String address, Pattern grammar, String form) {
    if (!grammar.matcher(address).matches() || MISPLACED.matcher(address).find()) {
      throw refused(form);
    }
    return address;
  }

  private static IllegalArgumentException refused(String form) {
    return new IllegalArgumentException(
        "the database's URL is not of the form "
            + form
            + "; use the separate settings for user and password (the URL is not shown,"
            + " because it may contain a password)");
  }

  /** Returns the part that is safe to show. */
  @Override
  public String toString() {
    return text;
  }
}
