package io.escrowmq.teller;

import io.escrowmq.teller.Fate.Step;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A bank that pays another one: its books, and the application that writes them. */
final class Bank {

  private final String name;
  private final String partner;
  private final String database;
  private final TellerProcess tellers;
  private final Map<String, String> settings;
  private Step step = Step.NEVER;
  private @Nullable Process teller;

  /**
   * Nobody works there yet.
   *
   * @param names its own one, and that of the bank that it pays
   * @param application {@code spring.application.name}
   * @param database JDBC URL; several banks may have the same one
   * @param server its address
   */
  Bank(
      List<String> names, String application, String database, String server, TellerProcess tellers)
      throws SQLException {
    this.name = names.getFirst();
    this.partner = names.getLast();
    this.database = database;
    this.tellers = tellers;
    this.settings =
        Map.of(
            "bank",
            name,
            "partner",
            partner,
            "escrowmq.client.servers",
            server,
            "escrowmq.client.transactions",
            "half",
            "escrowmq.client.create-tables",
            "always",
            "spring.application.name",
            application,
            "spring.sql.init.mode",
            "never",
            "logging.level.io.escrowmq.light",
            "info",
            "spring.datasource.url",
            database);
    try (Connection connection = DriverManager.getConnection(database);
        Statement statement = connection.createStatement()) {
      for (String table : List.of("paid", "booked")) {
        statement.execute(
            "create table if not exists " + table + " (payment varchar(36), bank varchar(20))");
      }
    }
  }

  /** One that shows the JVM, when it is ended in good order, which classes a teller takes. */
  void rehearse() throws IOException {
    teller = tellers.rehearse(settings);
  }

  /** Pays until it comes to the step for the nth time. */
  void open(Step fate, int times) throws IOException {
    step = fate;
    teller = tellers.start(settings, fate, times);
  }

  /** At which it is to end. */
  Step step() {
    return step;
  }

  /** Pays no longer, and goes on to receive. */
  void payNoMore() throws IOException {
    running().getOutputStream().write('.');
    running().getOutputStream().flush();
  }

  /** Whether somebody works there. */
  boolean isOpen() {
    return running().isAlive();
  }

  /** Done when the application has ended. */
  CompletableFuture<Process> end() {
    return running().onExit();
  }

  /** SIGKILL, at whatever it is doing. */
  void kill() {
    running().destroyForcibly().onExit().join();
  }

  /** SIGTERM. */
  void close() {
    running().destroy();
    end().join();
  }

  private Process running() {
    return Objects.requireNonNull(teller, "nobody works at " + name);
  }

  /** To which the bank sends. */
  String topic() {
    return "payments-to-" + partner;
  }

  /** Payments that left it, in order. */
  List<String> paid() throws SQLException {
    return payments("paid");
  }

  /** Payments that came, in order. */
  List<String> booked() throws SQLException {
    return payments("booked");
  }

  private List<String> payments(String table) throws SQLException {
    List<String> payments = new ArrayList<>();
    try (Connection connection = DriverManager.getConnection(database);
        PreparedStatement statement =
            connection.prepareStatement("select payment from " + table + " where bank = ?")) {
      statement.setString(1, name);
      try (ResultSet found = statement.executeQuery()) {
        while (found.next()) {
          payments.add(found.getString(1));
        }
      }
    }
    payments.sort(null); // as Java does: databases compare texts in ways of their own
    return payments;
  }
}
