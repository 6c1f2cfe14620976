package io.escrowmq.tables.internal;

import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.TableSchema;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;

/** The parts of the libraries' SQL that differ between databases. */
public enum Dialect {
  POSTGRESQL,
  /** MySQL and MariaDB. */
  MYSQL,
  H2,
  ORACLE,
  SQL_SERVER,
  /** Standard SQL, for a product that is no {@link DatabaseVendor}. */
  OTHER;

  public static Dialect of(Connection connection) throws SQLException {
    return DatabaseVendor.detect(connection).map(Dialect::of).orElse(OTHER);
  }

  public static Dialect of(DatabaseVendor vendor) {
    return switch (vendor) {
      case POSTGRESQL -> POSTGRESQL;
      case MYSQL, MARIADB -> MYSQL;
      case H2 -> H2;
      case ORACLE -> ORACLE;
      case SQL_SERVER -> SQL_SERVER;
    };
  }

  /** Returns the order that makes a query for one state follow the index of states. */
  public String orderWithinState() {
    // With a linguistic NLS_SORT, Oracle takes no order of strings from an ordinary index.
    return this == MYSQL || this == ORACLE ? "id" : "state, id";
  }

  /** Returns a table reference for reading committed rows without waiting for open transactions. */
  public String committed(String table) {
    return this == SQL_SERVER ? table + " with (readcommittedlock, readpast)" : table;
  }

  /** Like {@link #committed}, for a query by state. */
  public String byState(String table) {
    return this == MYSQL ? table + " force index (escrow_outbox_by_state)" : committed(table);
  }

  /**
   * Returns a table reference for access by id. A scan, which optimizers prefer for a small table,
   * would wait for uncommitted rows, and on MySQL would lock the gap that inserts need.
   */
  public String byId(String table) {
    return switch (this) {
      case MYSQL -> table + " force index (primary)";
      case SQL_SERVER -> table + " with (rowlock, forceseek)";
      case POSTGRESQL, H2, ORACLE, OTHER -> table;
    };
  }

  /** Returns a delete by id, up to its {@code where}. Only the long form accepts index hints. */
  public String delete(String table) {
    return "delete "
        + (this == MYSQL || this == SQL_SERVER ? table + " " : "")
        + "from "
        + byId(table);
  }

  /** Returns an update by id, up to its {@code where}. */
  public String update(String table, String assignments) {
    return this == SQL_SERVER
        ? "update " + table + " set " + assignments + " from " + byId(table)
        : "update " + byId(table) + " set " + assignments;
  }

  /**
   * Returns the condition that a row exists. The row stays locked until the statement commits,
   * except on Oracle, which cannot lock in a subquery.
   */
  public String existsLocked(String table, String condition) {
    String rest =
        switch (this) {
          case POSTGRESQL -> " where " + condition + " for share";
          case MYSQL -> " where " + condition + " lock in share mode";
          case H2 -> " where " + condition + " for update";
          case ORACLE, OTHER -> " where " + condition;
          case SQL_SERVER -> " with (repeatableread) where " + condition;
        };
    return "exists (select 1 from " + table + rest + ")";
  }

  /** Returns an expression that is 1 on a replica, which may still have rows that were sent. */
  public String isReplica() {
    return switch (this) {
      case POSTGRESQL -> DatabaseVendor.POSTGRESQL.readOnlyCondition() + "::int";
      case MYSQL -> DatabaseVendor.MYSQL.readOnlyCondition();
      case H2, ORACLE, SQL_SERVER, OTHER -> "0";
    };
  }

  /**
   * Returns a table's script in the form that callers of {@code Inbox.ddl} and {@code Fence.ddl}
   * rely on: two unconditional statements, for the table and its index.
   */
  public static String ddl(String product, ApplicationTable table) {
    return TableSchema.DEFAULT
        .script(DatabaseVendor.find(product).orElse(DatabaseVendor.H2), table)
        .replace(" if not exists", "")
        .replaceAll(
            ",\\R +index (\\w+) (.+)\\R\\)",
            "\n);\ncreate index $1 on " + table.tableName() + " $2");
  }

  /**
   * Executes an insert, and returns false if a row exists. MariaDB, H2 and Oracle undo only the
   * failed statement. SQL Server with {@code XACT_ABORT ON} undoes the transaction, which the
   * savepoint reveals.
   */
  public boolean tryInsert(Connection connection, String insert, Object... values)
      throws SQLException {
    Savepoint before =
        this == MYSQL || this == H2 || this == ORACLE ? null : connection.setSavepoint();
    try {
      Sql.on(connection).update(insert, values);
      return true;
    } catch (SQLException e) {
      if (!SqlErrors.isConstraintViolation(e)) {
        throw e;
      }
      if (before != null) {
        connection.rollback(before);
      }
      return false;
    }
  }

  /** Whether text columns may treat keys as equal that differ in case or trailing spaces. */
  public boolean mayEquateKeys() {
    return this == MYSQL || this == SQL_SERVER;
  }

  public String readKey(ResultSet row, int column) throws SQLException {
    return this == MYSQL
        ? new String(row.getBytes(column), StandardCharsets.UTF_8)
        : row.getString(column);
  }

  /** Returns the clause that limits the rows of a query with {@code order by}. */
  public String limit(int rows) {
    return this == MYSQL || this == POSTGRESQL
        ? " limit " + rows
        : " offset 0 rows fetch next " + rows + " rows only";
  }
}
