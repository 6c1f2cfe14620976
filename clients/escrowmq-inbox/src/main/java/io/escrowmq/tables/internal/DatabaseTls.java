package io.escrowmq.tables.internal;

import java.net.InetAddress;
import java.sql.SQLException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The TLS mode of a JDBC URL in a server's settings. The defaults of the drivers of PostgreSQL and
 * MySQL neither require TLS nor verify the certificate. Stateless.
 */
public final class DatabaseTls {

  private static final Pattern URL =
      Pattern.compile("(?s)jdbc:(postgresql|mysql|mariadb):(?:[A-Za-z-]+:)?(?://([^/?]*))?.*");

  /** The parameters that choose a TLS mode, another transport, or a file that has the mode. */
  private static final Pattern POSTGRESQL_CHOICE =
      Pattern.compile("[?&](sslmode|ssl|socketFactory|service)(=|&|$)");

  /** The same for the other products, whose driver ignores the case of names. */
  private static final Pattern MYSQL_CHOICE =
      Pattern.compile(
          "(?i)([?&(](sslMode|useSSL|socketFactory|localSocket|pipe)"
              + "|^jdbc:mysql:.*[?&](amp;)?(sslMode|useSSL|requireSSL|verifyServerCertificate))(=|&|$)");

  /** A host in PostgreSQL's parameters, or in MariaDB's form {@code address=(host=NAME)}. */
  private static final Pattern NAMED_HOST = Pattern.compile("(?i)[?&(](?:pg)?host=([^&)]*)");

  // The drivers have no error codes for these failures.
  private static final List<String> NO_TLS =
      List.of("does not support SSL", "ssl not enabled in the server");
  private static final List<String> UNTRUSTED =
      List.of("Could not open SSL root certificate", "Self signed certificates", "PKIX path");

  private DatabaseTls() {}

  /**
   * Returns the URL with verified TLS if it names another machine and chooses no mode itself. Host
   * names are not resolved, so that a forged DNS response cannot turn TLS off.
   */
  public static String withDefaultMode(String url) {
    Matcher parts = URL.matcher(url);
    if (!parts.matches()) {
      return url;
    }
    boolean postgresql = parts.group(1).equals("postgresql");
    if ((postgresql ? POSTGRESQL_CHOICE : MYSQL_CHOICE).matcher(url).find()
        || hosts(url, parts.group(2) == null ? "" : parts.group(2))
            .allMatch(DatabaseTls::isLocal)) {
      return url;
    }
    return url
        + (url.contains("?") ? "&" : "?")
        + (postgresql ? "sslmode" : "sslMode")
        + "=verify-full";
  }

  private static Stream<String> hosts(String url, String addresses) {
    return Stream.concat(
        Stream.of(addresses.split(",", -1))
            .filter(address -> !address.startsWith("address="))
            .map(address -> address.replaceFirst(":\\d+$", "")),
        NAMED_HOST.matcher(url).results().map(found -> found.group(1)));
  }

  private static boolean isLocal(String host) {
    try {
      return host.isEmpty()
          || host.equalsIgnoreCase("localhost")
          || InetAddress.ofLiteral(host).isLoopbackAddress();
    } catch (IllegalArgumentException _) {
      return false; // a host name
    }
  }

  /** Returns a failure to connect with its remedy, if TLS has caused it; otherwise unchanged. */
  public static SQLException withRemedy(String url, SQLException failure) {
    boolean postgresql = url.startsWith("jdbc:postgresql:");
    String remedy;
    if (mentions(failure, NO_TLS)) {
      remedy =
          "the database does not offer TLS: turn it on there, or put %s=disable in the URL"
              .formatted(postgresql ? "sslmode" : "sslMode");
    } else if (mentions(failure, UNTRUSTED)) {
      remedy =
          ("the database's certificate is not trusted: name its authority in the URL with %s=FILE,"
                  + " or use %s to encrypt without verification")
              .formatted(
                  postgresql ? "sslrootcert" : "serverSslCert",
                  postgresql ? "sslmode=require" : "sslMode=REQUIRED");
    } else {
      return failure;
    }
    return new SQLException(remedy, failure.getSQLState(), failure);
  }

  /** Whether the failure is that of a database without TLS. */
  public static boolean isNotOffered(SQLException failure) {
    return mentions(failure, NO_TLS);
  }

  private static boolean mentions(SQLException failure, List<String> texts) {
    for (Throwable cause : failure) {
      if (texts.stream().anyMatch(String.valueOf(cause.getMessage())::contains)) {
        return true;
      }
    }
    return false;
  }
}
