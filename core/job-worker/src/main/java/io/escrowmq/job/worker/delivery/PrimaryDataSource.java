package io.escrowmq.job.worker.delivery;

import com.zaxxer.hikari.util.DriverDataSource;
import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.DatabaseTls;
import io.escrowmq.tables.internal.PostgresSessions;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.List;
import java.util.Properties;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * Connects to the first host of a URL that accepts writes. The drivers would also choose a
 * read-only host.
 */
final class PrimaryDataSource implements DataSource {
  private static final Pattern HOSTS =
      Pattern.compile("(jdbc:(?:postgresql|mariadb)[a-z:-]*//)([^/?]+)(.*)");

  private final String url;
  private final DatabaseProduct product;
  private final List<DriverDataSource> hosts;

  PrimaryDataSource(JobDestination.Jdbc database, Properties properties) {
    this.url = DatabaseTls.withDefaultMode(database.url());
    Matcher parts = HOSTS.matcher(url);
    Stream<String> urls =
        parts.matches()
            ? Stream.of(parts.group(2).split(",", -1))
                .map(host -> parts.group(1) + host + parts.group(3))
            : Stream.of(url);
    this.product = DatabaseProduct.of(database.url());
    this.hosts =
        urls.map(it ->
                new DriverDataSource(
                    withTlsMode(it), null, properties, database.username(), database.password()))
            .toList();
  }

  /**
   * Turns TLS off for a local database unless the URL asks for it, as the jdbc engine does. The
   * default of MariaDB's driver is verify-full, and {@code useSsl=true} overrides any mode.
   */
  private String withTlsMode(String url) {
    return product != DatabaseProduct.MARIADB || url.matches("(?is).*[?&]sslMode=.*")
        ? url
        : url + (url.contains("?") ? "&" : "?") + "sslMode=disable";
  }

  @Override
  public Connection getConnection() throws SQLException {
    SQLException failure = SqlErrors.readOnly();
    for (DataSource host : hosts) {
      try {
        return writable(host.getConnection());
      } catch (SQLException e) {
        failure = SqlErrors.isReadOnly(failure) ? e : failure;
      }
    }
    throw DatabaseTls.withRemedy(url, failure);
  }

  @Override
  public Connection getConnection(String username, String password) throws SQLException {
    throw new SQLFeatureNotSupportedException();
  }

  private Connection writable(Connection connection) throws SQLException {
    try {
      Connection adapted =
          PostgresSessions.isPooled(connection)
              ? PostgresSessions.asShared(connection)
              : connection;
      product.requireWritable(adapted);
      return adapted;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  @Override
  public void setLoginTimeout(int seconds) {
    DriverManager.setLoginTimeout(seconds);
  }

  @Override
  public int getLoginTimeout() {
    return DriverManager.getLoginTimeout();
  }

  @Override
  public PrintWriter getLogWriter() throws SQLException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public void setLogWriter(PrintWriter out) throws SQLException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public Logger getParentLogger() throws SQLFeatureNotSupportedException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public boolean isWrapperFor(Class<?> type) {
    return false;
  }
}
