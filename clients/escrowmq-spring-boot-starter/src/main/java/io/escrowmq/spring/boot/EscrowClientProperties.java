package io.escrowmq.spring.boot;

import io.escrowmq.spring.TransactionMode;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * What an application can set.
 *
 * @param servers Addresses of the servers' name server role, with commas between them.
 * @param group Names this application to the server: the same for all its instances, and for no
 *     other application. Default: spring.application.name.
 * @param transactions How messages become a part of a transaction.
 * @param user User of this application, if the servers ask who it is.
 * @param secret The user's secret.
 * @param ssl How connections are encrypted.
 * @param createTables When the tables escrow_tx and escrow_inbox are created in the application's
 *     database.
 */
@ConfigurationProperties("escrowmq.client")
public record EscrowClientProperties(
    @DefaultValue("127.0.0.1:9876") String servers,
    @Nullable String group,
    @DefaultValue("auto") TransactionMode transactions,
    @DefaultValue("") String user,
    @DefaultValue("") String secret,
    @DefaultValue Ssl ssl,
    @DefaultValue("embedded") TableCreation createTables) {

  /**
   * Encryption.
   *
   * @param bundle Name of the SSL bundle whose truststore knows the servers' certificates.
   *     Connections are encrypted if it is there.
   */
  public record Ssl(@Nullable String bundle) {}

  /** When tables are created. */
  public enum TableCreation {
    /** In a database within the application, such as H2 in development. */
    EMBEDDED,
    /** In every database. */
    ALWAYS,
    /** By somebody else: {@code Journal.ddl()} and {@code Inbox.ddl(product)} are the scripts. */
    NEVER
  }

  /** Without the secret. */
  @Override
  public String toString() {
    return "escrowmq.client of " + servers;
  }
}
