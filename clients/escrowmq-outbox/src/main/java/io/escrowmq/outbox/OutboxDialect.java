package io.escrowmq.outbox;

import io.escrowmq.tables.DatabaseVendor;
import java.sql.Connection;
import java.sql.SQLException;

/** The parts of the relay's SQL that differ between databases. */
enum OutboxDialect {
  POSTGRESQL,
  MYSQL,
  H2,
  ORACLE,
  SQL_SERVER;

  static OutboxDialect of(Connection connection) throws SQLException {
    return switch (DatabaseVendor.of(connection)) {
      case POSTGRESQL -> POSTGRESQL;
      case MYSQL, MARIADB -> MYSQL;
      case H2 -> H2;
      case ORACLE -> ORACLE;
      case SQL_SERVER -> SQL_SERVER;
    };
  }

  /** Returns the clause that follows {@code order by} to limit the result. */
  String limit(int rows) {
    return switch (this) {
      case POSTGRESQL, MYSQL, H2 -> " limit " + rows;
      case ORACLE, SQL_SERVER -> " offset 0 rows fetch next " + rows + " rows only";
    };
  }

  /** Returns the order that makes a query for one state follow the index of states. */
  String orderWithinState() {
    // With a linguistic NLS_SORT, Oracle takes no order of strings from an ordinary index.
    return this == MYSQL || this == ORACLE ? "id" : "state, id";
  }

  /** Returns a table reference for reading committed rows without waiting for open transactions. */
  String committed(String table) {
    return this == SQL_SERVER ? table + " with (readcommittedlock, readpast)" : table;
  }

  /** Like {@link #committed}, for a query by state. */
  String byState(String table) {
    return this == MYSQL ? table + " force index (escrow_outbox_by_state)" : committed(table);
  }

  /**
   * Returns a table reference for access by id. A scan, which optimizers prefer for a small table,
   * would wait for uncommitted rows, and on MySQL would lock the gap that inserts need.
   */
  String byId(String table) {
    return switch (this) {
      case MYSQL -> table + " force index (primary)";
      case SQL_SERVER -> table + " with (rowlock, forceseek)";
      case POSTGRESQL, H2, ORACLE -> table;
    };
  }

  /** Returns a delete by id, up to its {@code where}. Only the long form accepts index hints. */
  String delete(String table) {
    return "delete "
        + (this == MYSQL || this == SQL_SERVER ? table + " " : "")
        + "from "
        + byId(table);
  }

  /** Returns an update by id, up to its {@code where}. */
  String update(String table, String assignments) {
    return this == SQL_SERVER
        ? "update " + table + " set " + assignments + " from " + byId(table)
        : "update " + byId(table) + " set " + assignments;
  }

  /**
   * Returns the condition that a row exists. The row stays locked until the statement commits,
   * except on Oracle, which cannot lock in a subquery.
   */
  String existsLocked(String table, String condition) {
    String rest =
        switch (this) {
          case POSTGRESQL -> " where " + condition + " for share";
          case MYSQL -> " where " + condition + " lock in share mode";
          case H2 -> " where " + condition + " for update";
          case ORACLE -> " where " + condition;
          case SQL_SERVER -> " with (repeatableread) where " + condition;
        };
    return "exists (select 1 from " + table + rest + ")";
  }

  /** Returns an expression that is 1 on a replica, which may still have rows that were sent. */
  String isReplica() {
    return switch (this) {
      case POSTGRESQL -> DatabaseVendor.POSTGRESQL.readOnlyCondition() + "::int";
      case MYSQL -> DatabaseVendor.MYSQL.readOnlyCondition();
      case H2, ORACLE, SQL_SERVER -> "0";
    };
  }
}
