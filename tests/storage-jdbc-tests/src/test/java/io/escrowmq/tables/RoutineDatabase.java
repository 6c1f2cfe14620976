package io.escrowmq.tables;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * An application's schema with EscrowMQ's tables, and a user with the manual's privileges for the
 * routines.
 *
 * @param adminUrl connects to the schema as the database's administrator
 */
record RoutineDatabase(String adminUrl, DatabaseVendor vendor, String schema) {

  /** Creates the tables and the user in an empty schema. Installs no routines. */
  static RoutineDatabase create(String adminUrl) throws SQLException {
    RoutineDatabase database;
    try (Connection connection = DriverManager.getConnection(adminUrl)) {
      DatabaseVendor vendor = DatabaseVendor.of(connection);
      String schema =
          vendor == DatabaseVendor.POSTGRESQL ? connection.getSchema() : connection.getCatalog();
      database = new RoutineDatabase(adminUrl, vendor, schema);
    }
    database.createTables();
    database.execute("create user " + database.user());
    database.grantTo(database.user());
    return database;
  }

  private void createTables() throws SQLException {
    List<String> script = new ArrayList<>();
    for (ApplicationTable table :
        List.of(ApplicationTable.OUTBOX, ApplicationTable.INBOX, ApplicationTable.STEP)) {
      script.addAll(TableSchema.DEFAULT.statements(vendor, table));
    }
    script.add("create table effect (id serial primary key, name varchar(40))");
    execute(script);
  }

  void grantTo(String user) throws SQLException {
    List<String> privileges =
        new ArrayList<>(
            List.of(
                "insert on escrow_outbox",
                "select, insert, update, delete on escrow_inbox",
                "select, insert, update, delete on escrow_step",
                "select, insert, update on effect"));
    privileges.addAll(
        isPostgres()
            ? List.of("usage on schema " + schema, "usage on sequence effect_id_seq")
            : List.of("execute on " + schema + ".*", "select on performance_schema.*"));
    execute(privileges.stream().map(it -> "grant " + it + " to " + user).toList());
  }

  boolean isPostgres() {
    return vendor == DatabaseVendor.POSTGRESQL;
  }

  /** MySQL's user names have at most 32 characters. */
  String user() {
    return "app_" + schema.substring(0, 20);
  }

  String applicationUrl() {
    return adminUrl.replaceFirst("user=\\w+", "user=" + user());
  }

  /** Installs the routines as {@code mq ddl routines} does without {@code --schema}. */
  void install() throws SQLException {
    runScript(SqlRoutines.script(vendor, TableSchema.DEFAULT));
  }

  /** Installs a released version of the routines: 1.1.0 has version 1, and 1.2.0 version 2. */
  void installReleased(int version) throws SQLException {
    runScript(releasedScript(version));
  }

  /** Version 1 has one script for MySQL and MariaDB. */
  String releasedScript(int version) {
    return TableSchema.read(
        version == 1
            ? "/released/" + (isPostgres() ? "postgresql" : "mysql") + "-routines.sql"
            : "/released/" + vendor.id() + "-routines-" + version + ".sql");
  }

  private void runScript(String script) throws SQLException {
    execute(
        isPostgres()
            ? List.of(script)
            : List.of(script.replaceAll("DELIMITER .*\n", "").split("\\$\\$\n+", 0)));
  }

  void execute(String... script) throws SQLException {
    execute(List.of(script));
  }

  /** Runs statements as the administrator, with auto-commit. */
  void execute(List<String> script) throws SQLException {
    try (Connection connection = DriverManager.getConnection(adminUrl);
        Statement statement = connection.createStatement()) {
      for (String sql : script) {
        statement.execute(sql);
      }
    }
  }

  /** Returns the cells of all rows, as the administrator reads them. */
  List<String> query(String sql, Object... values) throws SQLException {
    try (SqlSession admin = SqlSession.open(adminUrl)) {
      return admin.run(sql, values);
    }
  }
}
