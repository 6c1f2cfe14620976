package io.escrowmq.benchmarks.engines;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The vendor-specific SQL of {@link DatabaseBaseline}. Each dialect uses the fastest way to write
 * the same rows.
 */
public sealed interface RawSqlDialect {

  /** Returns the dialect for a JDBC URL. */
  static RawSqlDialect of(String url) {
    return url.startsWith("jdbc:mariadb:") ? new MariaDb() : new Postgres();
  }

  /** Returns the given JDBC URL, extended by the driver options that {@code insert} requires. */
  String url(String given);

  /** Returns the SQL type for one of the generic types int, long, name, text and bytes. */
  String type(String type);

  /** Creates the secondary indexes of {@code raw_message} and configures how bodies are stored. */
  void addIndexes(Statement statement) throws SQLException;

  /** Inserts rows into {@code raw_message}; values are given column by column. */
  void insert(Connection connection, String[] types, Object[][] columns) throws SQLException;

  /** Drops every table of the schema. */
  void dropAll(Statement statement) throws SQLException;

  /** Runs table maintenance. Must be called outside a transaction. */
  void vacuum(Statement statement) throws SQLException;

  /** Returns the product name, the version and the settings that determine the cost of a commit. */
  String version(Connection connection) throws SQLException;

  /** Returns the first column of the first row of a query. */
  static String queryFirstValue(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      row.next();
      return row.getString(1);
    }
  }

  /** Returns the first column of the first row of a query, which runs on a new connection. */
  static String queryFirstValue(String url, String query) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url)) {
      return queryFirstValue(connection, query);
    }
  }

  /** Executes SQL on a new connection. */
  static void execute(String url, String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** PostgreSQL: inserts from arrays, one per column. */
  record Postgres() implements RawSqlDialect {

    @Override
    public String url(String given) {
      return given;
    }

    @Override
    public String type(String type) {
      return switch (type) {
        case "int" -> "int4";
        case "long" -> "int8";
        case "bytes" -> "bytea";
        default -> "text";
      };
    }

    @Override
    public void addIndexes(Statement statement) throws SQLException {
      statement.execute("create unique index raw_message_position on raw_message (position)");
      statement.execute("alter table raw_message alter column body set storage external");
    }

    @Override
    public void insert(Connection connection, String[] types, Object[][] columns)
        throws SQLException {
      StringBuilder sql = new StringBuilder("insert into raw_message select * from unnest(");
      for (int i = 0; i < types.length; i++) {
        sql.append(i == 0 ? "?::" : ", ?::").append(type(types[i])).append("[]");
      }
      try (PreparedStatement statement = connection.prepareStatement(sql.append(')').toString())) {
        for (int i = 0; i < types.length; i++) {
          statement.setArray(i + 1, connection.createArrayOf(type(types[i]), columns[i]));
        }
        statement.executeUpdate();
      }
    }

    @Override
    public void dropAll(Statement statement) throws SQLException {
      statement.execute(
          "do $$ begin execute (select string_agg('drop table if exists ' || quote_ident(tablename)"
              + " || ' cascade', ';') from pg_tables where schemaname = current_schema()); end $$");
    }

    @Override
    public void vacuum(Statement statement) throws SQLException {
      statement.execute("vacuum analyze");
    }

    @Override
    public String version(Connection connection) throws SQLException {
      return queryFirstValue(
          connection,
          "select format('PostgreSQL %s, fsync %s, synchronous_commit %s, shared_buffers %s',"
              + " current_setting('server_version'), current_setting('fsync'),"
              + " current_setting('synchronous_commit'), current_setting('shared_buffers'))");
    }
  }

  /** MariaDB: uses the driver's bulk command, which is faster than multi-row statements. */
  record MariaDb() implements RawSqlDialect {

    @Override
    public String url(String given) {
      return given
          + (given.contains("?") ? "&" : "?")
          + "useBulkStmts=true&useServerPrepStmts=true";
    }

    @Override
    public String type(String type) {
      return switch (type) {
        case "int" -> "int";
        case "long" -> "bigint";
        case "bytes" -> "longblob";
        case "name" -> "varchar(64)";
        default -> "mediumtext";
      };
    }

    @Override
    public void addIndexes(Statement statement) throws SQLException {
      statement.execute(
          "create index raw_message_position on raw_message (position, store_ms, size_bytes)");
    }

    @Override
    public void insert(Connection connection, String[] types, Object[][] columns)
        throws SQLException {
      String marks = String.join(", ", Collections.nCopies(types.length, "?"));
      try (PreparedStatement statement =
          connection.prepareStatement("insert into raw_message values (" + marks + ")")) {
        for (int row = 0; row < columns[0].length; row++) {
          for (int i = 0; i < types.length; i++) {
            statement.setObject(i + 1, columns[i][row]);
          }
          statement.addBatch();
        }
        statement.executeBatch();
      }
    }

    @Override
    public void dropAll(Statement statement) throws SQLException {
      List<String> tables = new ArrayList<>();
      try (ResultSet row =
          statement.executeQuery("show full tables where table_type = 'BASE TABLE'")) {
        while (row.next()) {
          tables.add(row.getString(1));
        }
      }
      statement.execute("drop view if exists mq_messages");
      for (String table : tables) {
        statement.execute("drop table `" + table + "`");
      }
    }

    @Override
    public void vacuum(Statement statement) throws SQLException {
      statement.execute("analyze table raw_message, mq_message");
    }

    @Override
    public String version(Connection connection) throws SQLException {
      return queryFirstValue(
          connection,
          "select concat('MariaDB ', version(), ', innodb_flush_log_at_trx_commit ',"
              + " @@innodb_flush_log_at_trx_commit, ', innodb_buffer_pool_size ',"
              + " @@innodb_buffer_pool_size)");
    }
  }
}
