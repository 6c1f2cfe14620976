package io.escrowmq.storage.jdbc.database;

import io.escrowmq.tables.internal.DatabaseTls;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.sql.SQLInvalidAuthorizationSpecException;
import java.util.List;
import java.util.Properties;
import java.util.ServiceLoader;

/**
 * Opens connections through the driver of a URL. MySQL is reached through MariaDB Connector/J, so
 * this class adds the TLS mode {@code PREFERRED}, which that driver lacks, and adds advice on the
 * fix to that driver's login errors.
 */
final class DriverConnections {

  /** Uses TLS without verification if the server offers TLS. */
  static final String PREFERRED_TLS = "preferred";

  private static final String SSL_MODE = "sslMode";

  // Recognized by its message, because the driver has no error code for this failure.
  private static final String NO_RSA_KEY = "RSA public key is not available";

  private static final List<Driver> DRIVERS =
      ServiceLoader.load(Driver.class, DriverConnections.class.getClassLoader()).stream()
          .map(ServiceLoader.Provider::get)
          .toList();

  private DriverConnections() {}

  /** Opens connections to the hosts of one URL. */
  interface Connector {
    Connection open(String host, Properties properties) throws SQLException;
  }

  static Connector connector(JdbcUrl url) {
    return url.mySql().isPresent()
        ? new MySqlUrlConnector(url.mySql().get())::open
        : DriverConnections::open;
  }

  /**
   * Returns the server's own driver for a URL. {@code DriverManager} is unsuitable: it discovers
   * drivers only once, through the context class loader of its first caller, which may be a
   * plug-in.
   */
  static Driver driver(String url) throws SQLException {
    for (Driver driver : DRIVERS) {
      if (driver.acceptsURL(url)) {
        return driver;
      }
    }
    throw new SQLException("no JDBC driver accepts the URL " + url, "08001");
  }

  static Connection open(String url, Properties properties) throws SQLException {
    try {
      return PREFERRED_TLS.equals(properties.getProperty(SSL_MODE))
          ? openPreferringTls(url, properties)
          : driver(url).connect(url, withDefaultMode(url, properties));
    } catch (SQLException e) {
      if (mentions(e, NO_RSA_KEY)) {
        throw new SQLInvalidAuthorizationSpecException(
            "MySQL's caching_sha2_password needs TLS or the server's RSA key: put sslMode=REQUIRED,"
                + " serverRSAPublicKeyFile=FILE or allowPublicKeyRetrieval=true in the URL",
            "28000",
            e);
      }
      throw DatabaseTls.withRemedy(url, e);
    }
  }

  private static Connection openPreferringTls(String url, Properties properties)
      throws SQLException {
    try {
      return driver(url).connect(url, withMode(properties, "trust"));
    } catch (SQLException e) {
      if (!DatabaseTls.isNotOffered(e)) {
        throw e;
      }
      return driver(url).connect(url, withMode(properties, "disable"));
    }
  }

  /**
   * Turns TLS off for a MariaDB URL that is left without a mode because it is local. The driver's
   * own default, verify-full, would lock a server out of a database without TLS. {@code
   * useSsl=true} overrides any mode.
   */
  static Properties withDefaultMode(String url, Properties properties) {
    boolean unset =
        url.startsWith("jdbc:mariadb:")
            && properties.stringPropertyNames().stream().noneMatch(SSL_MODE::equalsIgnoreCase);
    return unset ? withMode(properties, "disable") : properties;
  }

  private static Properties withMode(Properties properties, String mode) {
    Properties changed = new Properties();
    changed.putAll(properties);
    changed.setProperty(SSL_MODE, mode);
    return changed;
  }

  private static boolean mentions(SQLException failure, String text) {
    for (Throwable cause : failure) {
      if (String.valueOf(cause.getMessage()).contains(text)) {
        return true;
      }
    }
    return false;
  }
}
