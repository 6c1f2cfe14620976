package io.escrowmq.outbox;

import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Inserts an outbox row on the application's connection, in one round trip. Keeps the application's
 * {@code LAST_INSERT_ID()} on MySQL and MariaDB if the URL asks for it. That needs several
 * statements in a request, which SQL filters and proxies may refuse, so the default is a plain
 * insert.
 */
final class SenderInsert {
  /** The drivers ignore this parameter. */
  private static final String KEEP_LAST_ID = "escrowmqKeepLastInsertId=true";

  /** A local variable would need another syntax in MariaDB's {@code sql_mode = ORACLE}. */
  private static final String BEFORE = "set @escrow_caller_id = last_insert_id(); ";

  private static final String AFTER =
      "; do last_insert_id(@escrow_caller_id); set @escrow_caller_id = null";

  /** By physical connection, because MariaDB's driver builds the URL by reflection at each call. */
  private static final Map<Connection, Boolean> KEEPS_LAST_ID =
      Collections.synchronizedMap(new WeakHashMap<>());

  private SenderInsert() {}

  /** Returns whether the statement has inserted a row. */
  static boolean run(Connection connection, String insert, List<? extends @Nullable Object> values)
      throws SQLException {
    Sql sql = Sql.on(connection);
    DatabaseMetaData server = connection.getMetaData();
    if (Dialect.of(connection) != Dialect.MYSQL || !keepsLastId(server)) {
      return sql.update(insert, values.toArray()) > 0;
    }
    if (countsRowsOfBlocks(server.getDatabaseProductVersion())) {
      String block = "begin not atomic " + BEFORE + insert + AFTER + "; end";
      return sql.update(block, values.toArray()) > 0;
    }
    return sql.run(BEFORE + insert + AFTER, SenderInsert::secondCount, values.toArray()) > 0;
  }

  private static boolean keepsLastId(DatabaseMetaData server) throws SQLException {
    // Spring's proxies unwrap to themselves, but return the metadata of their target.
    Connection physical = server.getConnection().unwrap(Connection.class);
    Boolean keeps = KEEPS_LAST_ID.get(physical);
    if (keeps == null) {
      keeps = String.valueOf(server.getURL()).contains(KEEP_LAST_ID);
      KEEPS_LAST_ID.put(physical, keeps);
    }
    return keeps;
  }

  /** MariaDB has compound statements since 10.1, and counts their rows since 10.3. */
  private static boolean countsRowsOfBlocks(String version) {
    return version.contains("MariaDB") && !version.contains("10.1.") && !version.contains("10.2.");
  }

  private static int secondCount(PreparedStatement statements) throws SQLException {
    statements.execute();
    statements.getMoreResults();
    return statements.getUpdateCount();
  }
}
