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

/** The application's own database, whose transactions messages belong to. Thread-safe. */
public final class BusinessDatabase {

  private static final Logger log = LoggerFactory.getLogger(BusinessDatabase.class);

  private final DataSource source;

  public BusinessDatabase(DataSource source) {
    this.source = source;
  }

  DataSource source() {
    return source;
  }

  /** Something to do on a connection. */
  @FunctionalInterface
  interface OnConnection<T> {
    T apply(Connection connection) throws SQLException;
  }

  /**
   * Does something within the transaction that is going on.
   *
   * @throws IllegalStateException if that is not a transaction of this database
   */
  <T> T inTransaction(OnConnection<T> action) throws SQLException {
    // Looked at before a connection is asked for, which Spring binds as well.
    @Nullable Object bound = TransactionSynchronizationManager.getResource(target(source));
    boolean own =
        CurrentTransaction.find().map(it -> it.commits(bound)).orElseGet(() -> bound != null);
    if (!own) {
      throw foreign();
    }
    Connection connection = DataSourceUtils.getConnection(source);
    try {
      if (connection.getAutoCommit()) {
        throw foreign();
      }
      return action.apply(connection);
    } finally {
      DataSourceUtils.releaseConnection(connection, source);
    }
  }

  private static IllegalStateException foreign() {
    return new IllegalStateException(
        "the transaction is not one of the database that messages belong to: its transaction"
            + " manager has another DataSource; mark the right one as @Primary, or send outside of"
            + " the transaction");
  }

  /** What managers bind: they look through proxies that know of transactions themselves. */
  static DataSource target(DataSource source) {
    DataSource target = source;
    while (target instanceof TransactionAwareDataSourceProxy proxy
        && proxy.getTargetDataSource() != null) {
      target = proxy.getTargetDataSource();
    }
    return target;
  }

  /** Does something in a transaction of its own, which is rolled back. */
  void inVain(Runnable action) {
    TransactionTemplate transaction =
        new TransactionTemplate(new DataSourceTransactionManager(source));
    transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    transaction.executeWithoutResult(status -> {
      status.setRollbackOnly();
      action.run();
    });
  }

  /** Whether it is a part of this process or a file of it, as in development: H2, HSQLDB, Derby. */
  public boolean isEmbedded() throws SQLException {
    try (Connection connection = source.getConnection()) {
      String url = connection.getMetaData().getURL();
      return url.matches("jdbc:(h2|hsqldb|derby):.*")
          && !url.matches("jdbc:\\w+:(tcp|ssl|hsqls?|https?|//).*");
    }
  }

  /** Whether {@code escrowmq_send} is there. */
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

  /** The table behind {@code escrowmq_send}, if rows may be written without the function. */
  Optional<IntakeTable> intake() throws SQLException {
    if (!canEnqueue()) {
      return Optional.empty();
    }
    try (Connection connection = source.getConnection()) {
      return IntakeTable.find(connection);
    }
  }

  /** Whether a table is there that this application may read. */
  boolean hasTable(String name) throws SQLException {
    return answers("select 1 from " + name + " where 1 = 0");
  }

  /**
   * Creates the tables of journal and inbox where they are missing.
   *
   * @throws SQLException if the database refuses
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
      // Another instance, or another application with this database, may have started just now.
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

  private boolean answers(String sql) throws SQLException {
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

  /** There is no such table: PostgreSQL says 42P01, the others 42S02, H2 also 42S03 and 42S04. */
  private static boolean isMissing(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return state.equals("42P01") || state.startsWith("42S0");
  }
}
