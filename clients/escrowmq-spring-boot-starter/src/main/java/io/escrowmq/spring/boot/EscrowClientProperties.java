package io.escrowmq.spring.boot;

import io.escrowmq.spring.TransactionMode;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The client settings of an application.
 *
 * @param servers Comma-separated addresses of the name servers.
 * @param group Name that identifies this application to the server; all its instances, and no other
 *     application, use the same one. Default: spring.application.name.
 * @param transactions How messages join a transaction.
 * @param user User name of this application, if the servers require authentication.
 * @param secret The user's secret.
 * @param ssl How connections are encrypted.
 * @param commit How transactions commit.
 * @param schema Schema of the messaging tables. Default: the connection's default schema.
 * @param createTables When the messaging tables are created in the application's database.
 */
@ConfigurationProperties("escrowmq.client")
public record EscrowClientProperties(
    @DefaultValue("127.0.0.1:9876") String servers,
    @Nullable String group,
    @DefaultValue("outbox") TransactionMode transactions,
    @DefaultValue("") String user,
    @DefaultValue("") String secret,
    @DefaultValue Ssl ssl,
    @DefaultValue Commit commit,
    @Nullable String schema,
    @DefaultValue("embedded") TableCreation createTables) {

  /**
   * The TLS settings.
   *
   * @param bundle Name of the SSL bundle whose truststore verifies the servers' certificates.
   *     Connections are encrypted if it is set.
   */
  public record Ssl(@Nullable String bundle) {}

  /**
   * The commit settings.
   *
   * @param timeout How long a committing transaction waits, while holding its locks, for an
   *     unresponsive server before it rolls back.
   */
  public record Commit(@DefaultValue("8s") Duration timeout) {}

  /** When tables are created. */
  public enum TableCreation {
    /** Only in an embedded database, such as H2 in development. */
    EMBEDDED,
    /** In every database. */
    ALWAYS,
    /** Never; {@code mq ddl} prints the script that creates the tables. */
    NEVER
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "escrowmq.client of " + servers;
  }
}
