package io.escrowmq.storage.jdbc.database;

import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** A {@link DataSource} that opens a new connection for each call, for HikariCP and Flyway. */
record PlainDataSource(org.jdbi.v3.core.ConnectionFactory connections) implements DataSource {

  /** Longer than the connection timeout of any dialect. */
  private static final int LOGIN_SECONDS = 10;

  /**
   * Creates a data source whose connections show the role, such as {@code reader}, in their
   * application name.
   */
  PlainDataSource(ConnectionFactory connectionFactory, String role) {
    this(() -> connectionFactory.open(role).getConnection());
  }

  @Override
  public Connection getConnection() throws SQLException {
    return connections.openConnection();
  }

  @Override
  public Connection getConnection(String username, String password) throws SQLException {
    throw new SQLFeatureNotSupportedException(
        "the user and password come from the settings and cannot be passed here");
  }

  @Override
  public @Nullable PrintWriter getLogWriter() {
    return null;
  }

  @Override
  public void setLogWriter(PrintWriter out) {
    // Drivers use their own logging.
  }

  @Override
  public void setLoginTimeout(int seconds) {
    // The timeout is part of the connection's properties.
  }

  /** Returns how long a closing pool waits for a connection that is being opened, in seconds. */
  @Override
  public int getLoginTimeout() {
    return LOGIN_SECONDS;
  }

  @Override
  public Logger getParentLogger() throws SQLFeatureNotSupportedException {
    throw new SQLFeatureNotSupportedException("java.util.logging is not used");
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    throw new SQLException("not a wrapper of " + type);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) {
    return false;
  }
}
