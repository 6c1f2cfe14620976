package io.escrowmq.outbox;

import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.GuardedInsert;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.SortedSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Inserts an outbox row at any point of the application's transaction. Locks the ordering key until
 * the commit, so that ids follow the order of commits, and restores the session's last generated
 * id. The SQL routines take the same locks; see {@code docs/internals/formats/outbox-tables.md}.
 */
final class SenderInsert {
  /** PostgreSQL raises an error if the session has no last value, or may not read it. */
  private static final String SAVE_LAST_ID =
      """
      do $$ begin perform set_config('escrowmq.last_id', lastval()::text, true);
      exception when object_not_in_prerequisite_state then perform set_config('escrowmq.last_id', 'none', true);
        when insufficient_privilege then perform set_config('escrowmq.last_id', '', true);
      end $$;
      """;

  /**
   * {@code lastval()} has no setter, so a sequence carries the value: that of the routines, or else
   * a temporary one, which a prepared transaction must not use.
   */
  private static final String RESTORE_LAST_ID =
      """
      ; do $$ declare last_id text := current_setting('escrowmq.last_id', true);
        carrier regclass := coalesce(to_regclass('CARRIER'), to_regclass('pg_temp.escrow_lastval'));
      begin
        if last_id = 'none' then discard sequences;
        elsif last_id <> '' then
          if carrier is null and current_setting('max_prepared_transactions') = '0' and has_database_privilege(current_database(), 'temporary') then
            create temporary sequence escrow_lastval minvalue -9223372036854775808 cycle;
            carrier := to_regclass('pg_temp.escrow_lastval');
          end if;
          if has_sequence_privilege(carrier, 'update') then perform nextval(carrier), setval(carrier, last_id::bigint); end if;
        end if;
      end $$\
      """;

  /** Advisory locks share a small table, so after 2,000 keys one lock replaces all further ones. */
  private static final String ADVISORY_LOCK =
      """
       from (select ?::bigint # t::bigint k, t::int, concat(current_setting('escrowmq.locked_keys', true)) held from (select 'OUTBOX'::regclass t) outbox) locks
      where case when strpos(held, to_hex(k)) > 0 then ''
        when octet_length(held) >= 2000 * 17 then concat(pg_advisory_xact_lock(1163087185, t))
        else concat(pg_advisory_xact_lock(k), pg_advisory_xact_lock_shared(1163087185, t), set_config('escrowmq.locked_keys', held || to_hex(k) || ' ', true))
      end is not null\
      """;

  private static final String SQL_SERVER_LOCK =
      "declare @result int; exec @result = sp_getapplock ?, 'Exclusive'; if @result < 0 throw 51000, 'the ordering key cannot be locked', 1";

  /** Commits share a key's lock, so that a frequent key still has group commits. */
  private static final String SHARED_LOCKS =
      "select pg_advisory_xact_lock_shared(1163087185, t::int), pg_advisory_xact_lock_shared(k # t::bigint)"
          + " from (select 'OUTBOX'::regclass t) outbox, unnest(?::text::bigint[]) k";

  private static final int MAX_SHARED_LOCKS = 200;

  private SenderInsert() {}

  /**
   * Inserts the row.
   *
   * @param keyHash null without an ordering key
   */
  static void run(
      Connection connection, OutboxTable table, List<Object> row, @Nullable Long keyHash)
      throws SQLException {
    Sql sql = Sql.on(connection);
    Dialect dialect = Dialect.of(connection);
    if (dialect == Dialect.POSTGRESQL) {
      String lock = keyHash == null ? "" : ADVISORY_LOCK.replace("OUTBOX", table.name());
      String restore =
          RESTORE_LAST_ID.replace("CARRIER", table.schema().qualify("escrow_internal_lastval"));
      Object[] values = Stream.concat(row.stream(), Stream.ofNullable(keyHash)).toArray();
      sql.run(
          SAVE_LAST_ID + table.insertSelecting() + lock + restore,
          PreparedStatement::execute,
          values);
    } else if (keyHash != null && connection.getAutoCommit()) {
      WorkTransaction.run(
          connection,
          same -> {
            run(same, table, row, keyHash);
            return true;
          });
    } else {
      List<String> lastId =
          dialect == Dialect.MYSQL ? sql.texts("select last_insert_id()") : List.of();
      if (keyHash != null) {
        lock(sql, dialect, table, keyHash);
      }
      sql.update(table.insertValues(), row.toArray());
      for (String id : lastId) {
        sql.texts("select last_insert_id(cast(? as unsigned))", id);
      }
    }
  }

  /** Implements {@link OutboxTable#keyLocks}. The sorted order prevents deadlocks. */
  static List<GuardedInsert> lockForCommit(
      Connection connection, OutboxTable table, SortedSet<Long> keyHashes) throws SQLException {
    Dialect dialect = Dialect.of(connection);
    if (dialect == Dialect.MYSQL) {
      return List.of();
    }
    if (dialect != Dialect.POSTGRESQL) {
      for (long keyHash : keyHashes) {
        lock(Sql.on(connection), dialect, table, keyHash);
      }
      return List.of();
    }
    if (keyHashes.size() > MAX_SHARED_LOCKS) {
      String all = "select pg_advisory_xact_lock(1163087185, ?::text::regclass::int)";
      return List.of(new GuardedInsert(all, List.of(table.name())));
    }
    String keys =
        keyHashes.stream().map(String::valueOf).collect(Collectors.joining(",", "{", "}"));
    return List.of(new GuardedInsert(SHARED_LOCKS.replace("OUTBOX", table.name()), List.of(keys)));
  }

  /**
   * Implements {@link OutboxTable#awaitKeys}. Commits that took the lock itself would deadlock when
   * InnoDB purges its row. Before the inserts, this read could lock the gap that they need.
   */
  static void awaitHolders(Connection connection, OutboxTable table, SortedSet<Long> keyHashes)
      throws SQLException {
    for (long keyHash : keyHashes) {
      Sql.on(connection)
          .texts("select id from " + table.name() + " where id = ? lock in share mode", keyHash);
    }
  }

  /**
   * A row that is inserted and deleted again keeps its primary key locked, and is never visible.
   */
  private static void lock(Sql sql, Dialect dialect, OutboxTable table, long keyHash)
      throws SQLException {
    if (dialect == Dialect.MYSQL) {
      // The negative hash is no message's id. With the update, several waiters do not deadlock.
      String insert =
          "insert into %s (id, state, %s) values (?, 'lock', 0, '-', '-', 0, 0, 0, '-', '-') on duplicate key update nonce = 0"
              .formatted(table.name(), OutboxTable.COLUMNS);
      sql.update(insert, keyHash);
      sql.update(dialect.delete(table.name()) + " where id = ?", keyHash);
    } else if (dialect == Dialect.SQL_SERVER) {
      // The procedure needs an open transaction, which the driver begins only at a table's access.
      sql.update("delete from " + table.name() + " where 1 = 0");
      sql.run(SQL_SERVER_LOCK, PreparedStatement::execute, table.name() + keyHash);
    } else {
      String relay = table.relayTableName();
      sql.update(
          "insert into "
              + relay
              + " (name, source_id, epoch, holder, heartbeat) values (?, '-', 0, 0, 0)",
          "key:" + keyHash);
      sql.update("delete from " + relay + " where name = ?", "key:" + keyHash);
    }
  }
}
