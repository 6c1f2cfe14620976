package io.escrowmq.storage.jdbc.database;

import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.util.Properties;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens connections for a {@code jdbc:mysql:} URL, whose parameters are interpreted differently for
 * MySQL and for MariaDB (see {@link MySqlUrlVariants}). Only a session reveals the product, so the
 * first call opens an additional connection. Neither variant uses weaker TLS settings than the URL
 * requires. Thread-safe.
 */
final class MySqlUrlConnector {

  private static final Logger LOG = LoggerFactory.getLogger(MySqlUrlConnector.class);

  private final MySqlUrlVariants variants;
  private volatile @Nullable Boolean isMariaDb;

  MySqlUrlConnector(MySqlUrlVariants variants) {
    this.variants = variants;
  }

  /** Opens a connection. The URL's parameters override the defaults. */
  Connection open(String host, Properties defaults) throws SQLException {
    Boolean mariaDb = isMariaDb;
    if (mariaDb == null) {
      mariaDb = detectMariaDb(host, defaults);
      if (!mariaDb && !variants.problems().isEmpty()) {
        throw new SQLNonTransientException(String.join("; ", variants.problems()));
      }
      variants.problems().forEach(problem -> LOG.warn("{}", problem));
      isMariaDb = mariaDb;
    }
    return connect(host, defaults, mariaDb);
  }

  /**
   * Returns whether the database is MariaDB. Connects with the parameter variant that has the
   * stricter TLS mode first, and with the other variant if that fails.
   */
  private boolean detectMariaDb(String host, Properties defaults) throws SQLException {
    boolean mariaDbFirst = variants.isStricterForMariaDb();
    try {
      return queryIsMariaDb(host, defaults, mariaDbFirst);
    } catch (SQLException first) {
      if (!mayOtherVariantSucceed(first)) {
        throw first;
      }
      try {
        return queryIsMariaDb(host, defaults, !mariaDbFirst);
      } catch (SQLException second) {
        SQLException forMySql = mariaDbFirst ? second : first;
        forMySql.addSuppressed(mariaDbFirst ? first : second);
        throw forMySql;
      }
    }
  }

  /**
   * Returns whether the other variant of the URL is worth trying after this failure. The check
   * avoids sending a rejected password again, and waiting twice for an unreachable host.
   */
  private boolean mayOtherVariantSucceed(SQLException failure) {
    for (Throwable cause : failure) {
      if (cause instanceof ConnectException
          || cause instanceof NoRouteToHostException
          || cause instanceof SocketTimeoutException
          || cause instanceof UnknownHostException) {
        return false;
      }
    }
    boolean refusedByServer = failure.getErrorCode() > 0;
    return variants.forMySql().entrySet().stream()
        .filter(it -> !refusedByServer || !it.getKey().equals("sslMode"))
        .anyMatch(it -> !it.getValue().equals(variants.forMariaDb().get(it.getKey())));
  }

  private boolean queryIsMariaDb(String host, Properties defaults, boolean asMariaDb)
      throws SQLException {
    try (Handle handle = JdbiFactory.create(() -> connect(host, defaults, asMariaDb)).open()) {
      return DatabaseProduct.of(handle).isMariaDb();
    } catch (JdbiException e) {
      throw SqlFailure.unwrap(e);
    }
  }

  private Connection connect(String host, Properties defaults, boolean asMariaDb)
      throws SQLException {
    Properties properties = new Properties();
    properties.putAll(defaults);
    properties.putAll(asMariaDb ? variants.forMariaDb() : variants.forMySql());
    return DriverConnections.open(host, properties);
  }
}
