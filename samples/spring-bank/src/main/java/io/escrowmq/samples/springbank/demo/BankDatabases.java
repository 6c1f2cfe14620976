package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.demo.H2Server;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * The JDBC URLs, including credentials, of the two banks' databases: PostgreSQL schemas, or
 * databases of an H2 server. The databases outlive the banks' processes, as in production.
 */
record BankDatabases(String debit, String credit, Optional<H2Server> h2) implements AutoCloseable {

  /** The debit bank's schema on PostgreSQL. */
  static final String DEBIT_SCHEMA = "debit_bank";

  /** Creates two H2 databases in the directory. */
  static BankDatabases h2(Path folder) throws SQLException {
    H2Server server = H2Server.start(folder);
    return new BankDatabases(
        server.url("debit-bank"), server.url("credit-bank"), Optional.of(server));
  }

  /** Creates two PostgreSQL schemas, replacing those of an earlier run. */
  static BankDatabases postgres(String url) {
    return new BankDatabases(
        schema(url, DEBIT_SCHEMA), schema(url, "credit_bank"), Optional.empty());
  }

  private static String schema(String url, String name) {
    String others = url.replaceAll("[?&]currentSchema=[^&]*", "").replaceFirst("[?&]", "?");
    String own = others + (others.contains("?") ? "&" : "?") + "currentSchema=" + name;
    try (SingleConnectionDataSource source = connect(own)) {
      JdbcClient client = JdbcClient.create(source);
      client.sql("drop schema if exists " + name + " cascade").update();
      client.sql("create schema " + name).update();
    }
    return own;
  }

  /** Returns a data source with a single connection. Not thread-safe. */
  static SingleConnectionDataSource connect(String url) {
    return new SingleConnectionDataSource(url, true);
  }

  @Override
  public void close() {
    h2.ifPresent(H2Server::close);
  }
}
