package io.escrowmq.spring;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.journal.Journal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The application's own database, in whose transactions messages take part. Thread-safe. */
public final class BusinessDatabase {

  private static final Logger log = LoggerFactory.getLogger(BusinessDatabase.class);

  private final DataSource source;

  public BusinessDatabase(DataSource source) {
    this.source = source;
  }

  DataSource source() {
    return source;
  }

  /** An action on a connection. */
  @FunctionalInterface
  interface OnConnection<T> {
    T apply(Connection connection) throws SQLException;
  }

  /**
   * Runs an action within the current transaction.
   *
   * @throws IllegalStateException if the current transaction does not belong to this database
   */
  <T> T inTransaction(OnConnection<T> action) throws SQLException {
    // Read the thread-bound resource before calling getConnection, which may itself bind one.
    @Nullable Object bound = TransactionSynchronizationManager.getResource(target(source));
    boolean own =
        CurrentTransaction.find().map(it -> it.commits(bound)).orElseGet(() -> bound != null);
    if (!own) {
      throw wrongDatabase();
    }
    Connection connection = DataSourceUtils.getConnection(source);
    try {
      if (connection.getAutoCommit()) {
        throw wrongDatabase();
      }
      return action.apply(connection);
    } finally {
      DataSourceUtils.releaseConnection(connection, source);
    }
  }

  private static IllegalStateException wrongDatabase() {
    return new IllegalStateException(
        "the current transaction does not belong to the database that is used for"
            + " messaging: its transaction manager uses another DataSource. Mark the correct"
            + " DataSource as @Primary, or send outside the transaction");
  }

  /**
   * Returns the data source that transaction managers bind, which is the target behind any
   * transaction-aware proxy.
   */
  static DataSource target(DataSource source) {
    DataSource target = source;
    while (target instanceof TransactionAwareDataSourceProxy proxy
        && proxy.getTargetDataSource() != null) {
      target = proxy.getTargetDataSource();
    }
    return target;
  }

  /** Runs an action in a new transaction that is always rolled back. */
  void runAndRollBack(Runnable action) {
    TransactionTemplate transaction =
        new TransactionTemplate(new DataSourceTransactionManager(source));
    transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    transaction.executeWithoutResult(status -> {
      status.setRollbackOnly();
      action.run();
    });
  }

  /**
   * Returns whether the database is embedded in this process, as is common in development: H2,
   * HSQLDB or Derby.
   */
  public boolean isEmbedded() throws SQLException {
    try (Connection connection = source.getConnection()) {
      String url = connection.getMetaData().getURL();
      return url.matches("jdbc:(h2|hsqldb|derby):.*")
          && !url.matches("jdbc:\\w+:(tcp|ssl|hsqls?|https?|//).*");
    }
  }

  /** Returns whether the function {@code escrowmq_send} exists. */
  boolean canEnqueue() throws SQLException {
    try (Connection connection = source.getConnection()) {
      if (!product(connection).startsWith("PostgreSQL")) {
        return false;
      }
      String sql =
          "select 1 from pg_proc where proname = 'escrowmq_send' and pg_function_is_visible(oid)";
      try (PreparedStatement statement = connection.prepareStatement(sql);
          ResultSet row = statement.executeQuery()) {
        return row.next();
      }
    }
  }

  /**
   * Returns the table behind {@code escrowmq_send}, if the application may insert rows directly
   * instead of calling that function.
   */
  Optional<IntakeTable> intake() throws SQLException {
    if (!canEnqueue()) {
      return Optional.empty();
    }
    try (Connection connection = source.getConnection()) {
      return IntakeTable.find(connection);
    }
  }

  /** Returns whether the table exists and this application can read it. */
  boolean hasTable(String name) throws SQLException {
    return canQuery("select 1 from " + name + " where 1 = 0");
  }

  /**
   * Creates the journal and inbox tables if they are missing.
   *
   * @throws SQLException if the database rejects the statements
   */
  public void createTables() throws SQLException {
    create("escrow_tx", product -> Journal.ddl());
    create("escrow_inbox", Inbox::ddl);
  }

  void create(String table, UnaryOperator<String> scriptForProduct) throws SQLException {
    if (hasTable(table)) {
      return;
    }
    String product;
    try (Connection connection = source.getConnection()) {
      product = product(connection);
    }
    try {
      run(scriptForProduct.apply(product));
      log.info("Created the table {}", table);
    } catch (SQLException e) {
      // Another instance, or another application on this database, may have created the table
      // concurrently.
      if (!hasTable(table)) {
        throw e;
      }
    }
  }

  private void run(String script) throws SQLException {
    try (Connection connection = source.getConnection();
        Statement statement = connection.createStatement()) {
      for (String command : script.split(";", -1)) {
        if (!command.isBlank()) {
          statement.execute(command);
        }
      }
      if (!connection.getAutoCommit()) {
        connection.commit();
      }
    }
  }

  private boolean canQuery(String sql) throws SQLException {
    try (Connection connection = source.getConnection();
        Statement statement = connection.createStatement()) {
      return statement.execute(sql);
    } catch (SQLException e) {
      if (isMissing(e)) {
        return false;
      }
      throw e;
    }
  }

  private static String product(Connection connection) throws SQLException {
    return connection.getMetaData().getDatabaseProductName();
  }

  /**
   * Returns whether the table does not exist. PostgreSQL reports the SQLSTATE 42P01; MySQL, MariaDB
   * and H2 report 42S02; H2 also uses 42S03 and 42S04.
   */
  private static boolean isMissing(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return state.equals("42P01") || state.startsWith("42S0");
  }
}
