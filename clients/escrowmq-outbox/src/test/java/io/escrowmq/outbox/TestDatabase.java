package io.escrowmq.outbox;

import io.escrowmq.light.Outgoing;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.sql.DataSource;

/** A database with the outbox's tables, and a minimal pool that never resets a connection. */
final class TestDatabase implements AutoCloseable {
  private final String url;
  private final String product;
  private final List<Connection> all = Collections.synchronizedList(new ArrayList<>());
  private final Queue<Connection> idle = new ConcurrentLinkedQueue<>();

  /** Replaces a call of a JDBC method. */
  interface Interceptor {
    Object intercept(Callable<Object> call) throws Exception;
  }

  TestDatabase(String url, DatabaseVendor vendor) throws SQLException {
    this.url = url;
    this.product = vendor.id();
    createTables(TableSchema.DEFAULT, vendor);
  }

  void createSentTable() throws SQLException {
    for (String sql :
        TableSchema.DEFAULT.statements(
            DatabaseVendor.find(product).orElseThrow(), ApplicationTable.OUTBOX_SENT)) {
      execute(sql);
    }
  }

  void createTables(TableSchema schema, DatabaseVendor vendor) throws SQLException {
    for (String sql : schema.statements(vendor, ApplicationTable.OUTBOX)) {
      // H2 lacks SQL Server's collations and lock options, and Oracle's ordered sequences.
      if (!sql.contains("allow_page_locks")) {
        execute(
            sql.replaceAll(
                    "nvarchar(\\(\\d+\\)) collate Latin1_General_BIN2", "varchar_casesensitive$1")
                .replace("nvarchar(", "varchar(")
                .replace(" order)", ")"));
      }
    }
  }

  /**
   * H2 lacks SQL Server's collations, and the second FROM clause, in which its deletes and updates
   * have their hints.
   */
  private static Object[] withoutTargetHints(Object[] arguments) {
    if (arguments != null
        && arguments[0] instanceof String sql
        && (sql.contains("forceseek") || sql.contains("_BIN2"))) {
      return new Object[] {
        sql.replaceAll("(\\w+|\\?) collate Latin1_General_BIN2", "stringtoutf8($1)")
            .replaceFirst("^delete \\S+ (from \\S+) with \\(.*?\\)", "delete $1")
            .replaceFirst("^(update .*?) from \\S+ with \\(.*?\\)", "$1")
      };
    }
    return arguments;
  }

  /** Returns a pool of H2 connections whose user may use only these tables. */
  DataSource poolOfUserWith(String tables) throws SQLException {
    execute("create user neighbour password ''");
    execute("grant select, insert, update, delete on " + tables + " to neighbour");
    return intercept(
        DataSource.class,
        this,
        "getConnection",
        unused -> DriverManager.getConnection(url.replaceFirst(";.*", ""), "neighbour", ""));
  }

  static TestDatabase h2(String mode, DatabaseVendor vendor) throws SQLException {
    return new TestDatabase("jdbc:h2:mem:" + UUID.randomUUID() + ";MODE=" + mode, vendor);
  }

  Connection connect() throws SQLException {
    Connection real = idle.poll();
    if (real == null || real.isClosed()) {
      real = DriverManager.getConnection(url);
      all.add(real);
    }
    Connection lent = real;
    Connection disguised =
        intercept(
            Connection.class,
            lent,
            "getMetaData",
            call ->
                intercept(
                    DatabaseMetaData.class,
                    call.call(),
                    "getDatabaseProductName",
                    name -> product));
    return intercept(Connection.class, disguised, "close", call -> idle.add(lent));
  }

  /** Returns a connection that stays out of the pool, with auto-commit off. */
  Connection begin() throws SQLException {
    Connection connection = connect();
    connection.setAutoCommit(false);
    return connection;
  }

  int borrowedConnections() {
    return all.size() - idle.size();
  }

  /** Returns the pool. The interceptor sees the execution of each statement of a relay. */
  DataSource pool(Interceptor statements) {
    return intercept(
        DataSource.class,
        this,
        "getConnection",
        unused ->
            intercept(
                Connection.class,
                connect(),
                "prepareStatement",
                call -> intercept(PreparedStatement.class, call.call(), "execute", statements)));
  }

  void execute(String sql) throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  List<String> column(String sql) throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      List<String> values = new ArrayList<>();
      while (rows.next()) {
        values.add(rows.getString(1));
      }
      return values;
    }
  }

  String send(Outgoing message) throws SQLException {
    try (Connection connection = connect()) {
      return OutboxTable.create().send(connection, message);
    }
  }

  /** Multiplies the rows by a power of two. */
  void doubleRows(int times) throws SQLException {
    String columns = "message_id, topic, key_hash, created_at_ms, body_bytes, properties, body";
    for (int round = 0; round < times; round++) {
      execute(
          "insert into escrow_outbox (nonce, %s) select nonce + %s, %s from escrow_outbox"
              .formatted(columns, 1 << round, columns));
    }
  }

  static <T> T intercept(Class<T> type, Object target, String name, Interceptor interceptor) {
    return type.cast(
        Proxy.newProxyInstance(
            TestDatabase.class.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              try {
                return method.getName().equals(name)
                    ? interceptor.intercept(() -> method.invoke(target, arguments))
                    : method.invoke(target, withoutTargetHints(arguments));
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }

  @Override
  public void close() throws SQLException {
    for (Connection connection : all) {
      connection.close();
    }
  }
}
