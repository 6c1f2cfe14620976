package io.escrowmq.storage.jdbc.database;

import java.util.Locale;
import java.util.Properties;
import org.jdbi.v3.core.Handle;

/** H2, embedded in this process. */
record H2Driver() implements DatabaseDriver {

  @Override
  public Properties properties(JdbcOptions options, String role) {
    Properties properties = options.credentials();
    if (properties.isEmpty() && !options.url().text().toLowerCase(Locale.ROOT).contains(";user=")) {
      properties.setProperty("user", "sa");
      properties.setProperty("password", "");
    }
    // Disable H2's shutdown hook, because the store closes its connections itself, in the right
    // order.
    properties.setProperty("DB_CLOSE_ON_EXIT", "FALSE");
    return properties;
  }

  @Override
  public boolean embedded() {
    return true;
  }

  @Override
  public SqlDialect dialect(Handle handle, JdbcOptions options) {
    return new H2Dialect();
  }
}
