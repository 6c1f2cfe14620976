package io.escrowmq.tables.internal;

import io.escrowmq.tables.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The row of {@code escrow_inbox_checkpoint} that names the inbox's owner.
 *
 * @param version rises with each write of a listener, and is odd while a takeover is requested
 */
public record InboxOwnerRow(TableOwner owner, long version) {
  public static final String TABLE = "escrow_inbox_checkpoint";

  /** The row's key. The tenant of a checkpoint begins with a slash. */
  public static final String KEY =
      "consumer_group = '-' and broker_name = '-' and tenant = 'owner'";

  private static final InboxOwnerRow ABSENT = new InboxOwnerRow(TableOwner.NONE, 0);
  private static final int TIMEOUT_SECONDS = 10;
  private static final String ACCESS_RULE_VIOLATION = "42";

  public static InboxOwnerRow read(TableSchema schema, Connection connection) throws SQLException {
    Dialect dialect = Dialect.of(connection);
    return new Sql(connection, TIMEOUT_SECONDS)
            .query(
                "select message_key, sequence_no from " + schema.qualify(TABLE) + " where " + KEY,
                row -> new InboxOwnerRow(TableOwner.parse(dialect.readKey(row, 1)), row.getLong(2)))
            .stream()
            .findFirst()
            .orElse(ABSENT);
  }

  /**
   * Whether listeners with checkpoints have claimed the inbox. The table need not exist, and counts
   * as claimed if the connection's user may not read it.
   */
  public static boolean isClaimed(TableSchema schema, Connection connection) throws SQLException {
    try {
      return new TableLocator(schema, TABLE).exists(connection)
          && !read(schema, connection).owner().cluster().isEmpty();
    } catch (SQLException e) {
      if (String.valueOf(e.getSQLState()).startsWith(ACCESS_RULE_VIOLATION)) {
        return true;
      }
      throw e;
    }
  }

  public boolean isTakeoverRequested() {
    return version % 2 != 0;
  }

  public InboxOwnerRow withTakeoverRequest() {
    return new InboxOwnerRow(owner, version | 1);
  }

  /** Returns the next row, which has no takeover request. */
  public InboxOwnerRow withOwner(TableOwner next) {
    return new InboxOwnerRow(next, (version | 1) + 1);
  }

  /** Replaces this row in auto-commit mode. Returns false if another writer came first. */
  public boolean replace(TableSchema schema, Connection connection, InboxOwnerRow next)
      throws SQLException {
    Sql sql = new Sql(connection, TIMEOUT_SECONDS);
    String table = schema.qualify(TABLE);
    if (equals(ABSENT)) {
      String insert =
          "insert into %s (consumer_group, broker_name, tenant, epoch, checkpoint_id, message_key, sequence_no, positions) values ('-', '-', 'owner', 0, 0, ?, ?, ?)"
              .formatted(table);
      return sql.tryWrite(insert, next.owner.text(), next.version, new byte[] {'-'});
    }
    String update =
        "update %s set message_key = ?, sequence_no = ? where %s and message_key = ? and sequence_no = ?"
            .formatted(table, KEY);
    return sql.tryWrite(update, next.owner.text(), next.version, owner.text(), version);
  }
}
