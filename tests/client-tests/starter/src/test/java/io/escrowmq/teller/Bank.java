package io.escrowmq.teller;

import io.escrowmq.spring.TransactionMode;
import io.escrowmq.teller.CrashInjector.Step;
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

/** A bank that pays another bank: its tables, and the application process that writes them. */
final class Bank {

  private final String name;
  private final String partner;
  private final String database;
  private final BankApplicationLauncher tellers;
  private final Map<String, String> settings;
  private Step step = Step.NEVER;
  private @Nullable Process teller;

  /**
   * Creates a bank without starting its application.
   *
   * @param names this bank's name, and the name of the bank that it pays
   * @param mode how the messages join their transactions
   * @param application {@code spring.application.name}
   * @param database the JDBC URL, which several banks may share
   * @param server the name server address
   */
  Bank(
      List<String> names,
      TransactionMode mode,
      String application,
      String database,
      String server,
      BankApplicationLauncher tellers)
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
            mode.name(),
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
            "create table if not exists " + table + " (payment varchar(36), bank varchar(40))");
      }
    }
  }

  /** Starts a training run, which writes the AOT class cache when it is stopped cleanly. */
  void rehearse() throws IOException {
    teller = tellers.rehearse(settings);
  }

  /**
   * Starts the application, which pays until it reaches the step for the n-th time, and then halts.
   */
  void open(Step fate, int times) throws IOException {
    step = fate;
    teller = tellers.start(settings, fate, times);
  }

  /** Returns the step at which the application halts. */
  Step step() {
    return step;
  }

  /** Tells the application to stop paying. It keeps receiving. */
  void payNoMore() throws IOException {
    running().getOutputStream().write('.');
    running().getOutputStream().flush();
  }

  /** Whether the application is running. */
  boolean isOpen() {
    return running().isAlive();
  }

  /** Returns a future that completes when the application has exited. */
  CompletableFuture<Process> end() {
    return running().onExit();
  }

  /** Kills the application with SIGKILL. */
  void kill() {
    running().destroyForcibly().onExit().join();
  }

  /** Stops the application with SIGTERM. */
  void close() {
    running().destroy();
    end().join();
  }

  private Process running() {
    return Objects.requireNonNull(teller, "nobody works at " + name);
  }

  /** Returns the topic to which the bank sends. */
  String topic() {
    return "payments-to-" + partner;
  }

  /** Returns the outgoing payments, sorted. */
  List<String> paid() throws SQLException {
    return payments("paid");
  }

  /** Returns the incoming payments, sorted. */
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
    payments.sort(null); // Sorted in Java, because the collations of databases differ.
    return payments;
  }
}
