package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlRoutines;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.TableLocator;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Replaces an intake with an outbox, in two transactions that can each be killed and repeated:
 * {@link #convert}, and then {@link #dropRemains}.
 */
public final class IntakeConverter {
  private static final String WAITING = "escrow_intake";
  private static final String REJECTED = "escrow_intake_rejected";
  private static final String CONVERTED = "escrow_intake_converted";
  private static final int TABLES_VERSION = 1;
  private static final int PAGE_ROWS = 1_000;
  private static final int MAX_REASON_CHARS = 900;

  /** Begins the owner of an intake whose rows were deleted in the commit of their messages. */
  private static final String OWNER_IN_SAME_DATABASE = "the store in schema ";

  private static final String ENTER_SCHEMA =
      """
      select set_config('search_path', relnamespace::regnamespace::text, true)
      from pg_class where oid = to_regclass(concat_ws('.', quote_ident(?::text), ?::text))
      """;

  /** Lists the roles that may insert or delete rows of the intake. */
  private static final String GRANTS =
      """
      select distinct case grantee when 0 then 'public' else grantee::regrole::text end, privilege_type
      from (select coalesce(relacl, acldefault('r', relowner)) from pg_class where oid = 'escrow_intake'::regclass
          union all select attacl from pg_attribute where attrelid = 'escrow_intake'::regclass) lists (acl),
        aclexplode(acl)
      where privilege_type in ('INSERT', 'DELETE')
      """;

  /** A database's default privileges may keep new functions from all roles. */
  private static final String SENDER_GRANT =
      """
      grant insert (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body) on escrow_outbox to %1$s;
      grant execute on function escrow_internal_insert, escrow_internal_require, escrow_internal_now_ms,
        escrow_internal_delivery_ms, escrow_internal_derived_id, escrow_internal_id_part, escrow_internal_lock_key to %1$s
      """;

  private static final String RELAY_GRANT =
      "grant select, insert, update, delete on escrow_outbox, escrow_outbox_relay, escrow_outbox_sent to %s";

  /** Selects the row with this id, if its enqueue time is within both bounds. */
  public record StoredRow(long id, long enqueuedFromMs, long enqueuedToMs) {}

  /**
   * A store's final state of an intake.
   *
   * @param store the name under which the store has claimed intakes
   * @param storedRows the rows that already are messages
   */
  public record StoreProgress(String store, List<StoredRow> storedRows) {}

  /** The store that has moved an intake's rows. */
  @FunctionalInterface
  public interface StoreFence {
    /** Fails the batches that are on their way into the store, and returns the last stored one. */
    StoreProgress fence(long source);
  }

  /** The numbers of converted rows, and of the rows that the store already had. */
  public record RowCounts(long waiting, long rejected, long stored) {}

  private record IntakeState(int version, long source, String owner) {
    boolean needsStore() {
      return !owner.startsWith(OWNER_IN_SAME_DATABASE);
    }
  }

  private final Connection connection;
  private final @Nullable String schema;
  private final Sql sql;

  /**
   * Creates a converter for one transaction.
   *
   * @param connection has an open transaction at {@code READ COMMITTED}, which the caller commits
   * @param schema the intake's schema, in its exact letter case; null for that of the connection
   */
  public IntakeConverter(Connection connection, @Nullable String schema) {
    this.connection = connection;
    this.schema = schema;
    this.sql = Sql.on(connection);
  }

  /**
   * Whether a schema has an intake, whose rows nothing sends.
   *
   * @param schemaName null for the connection's default schema
   * @throws StorageException if the database fails
   */
  public static boolean isNeeded(DataSource database, @Nullable String schemaName) {
    try (Connection connection = database.getConnection()) {
      return new TableLocator(TableSchema.of(schemaName), WAITING).exists(connection);
    } catch (SQLException e) {
      throw StorageException.retriable(
          "the search for an intake has failed: " + SqlFailure.firstLine(e),
          "Check that the database is available.");
    }
  }

  /** Returns empty if the schema has no intake. */
  public Optional<RowCounts> convert(StoreFence store) throws SQLException {
    if (!enterSchemaOf(WAITING)) {
      return Optional.empty();
    }
    // An unavailable store must not stop the senders, so it is first asked without the lock.
    IntakeState state = readState();
    if (state.needsStore()) {
      StoreProgress _ = store.fence(state.source());
    }
    boolean postgres = isPostgres();
    createOutbox(DatabaseVendor.of(connection));
    if (postgres) {
      // A waiting lock holds up all senders, so the conversion gives up behind a long transaction.
      execute("set local lock_timeout = '5s'");
      execute("lock table %s, %s".formatted(WAITING, REJECTED));
    } else {
      execute("set exclusive 2");
    }
    RowCounts counts = moveRows(readState(), store);
    List<String> grants = postgres ? sql.query(GRANTS, IntakeConverter::grantOf) : List.of();
    // A call of the former function that has waited for the lock fails, instead of leaving a row.
    execute("alter table %s rename to %s".formatted(WAITING, CONVERTED));
    if (postgres) {
      installRoutines();
      for (String statement : grants) {
        execute(statement);
      }
    }
    return Optional.of(counts);
  }

  /**
   * Drops the empty tables. Within {@link #convert}, that would deadlock with the waiting calls,
   * which have locked the intake's sequences.
   */
  public void dropRemains() throws SQLException {
    if (!enterSchemaOf(CONVERTED)) {
      return;
    }
    if (isPostgres()) {
      execute(
          """
          drop function if exists escrowmq_send_again, escrow_intake_check, escrow_intake_check_properties, escrow_intake_source;
          drop sequence if exists escrow_intake_lastval
          """);
    }
    execute(
        "drop table if exists %s, escrow_intake_state, escrow_intake_mover, %s"
            .formatted(REJECTED, CONVERTED));
  }

  /** Makes a table's schema the only one of this transaction. Returns false without the table. */
  private boolean enterSchemaOf(String table) throws SQLException {
    if (isPostgres()) {
      return sql.text(ENTER_SCHEMA, schema, table).isPresent();
    }
    if (schema != null) {
      connection.setSchema(schema);
    }
    return exists(table);
  }

  private boolean isPostgres() throws SQLException {
    return DatabaseVendor.of(connection) == DatabaseVendor.POSTGRESQL;
  }

  private IntakeState readState() throws SQLException {
    return sql
        .query(
            "select version, source, store from escrow_intake_state",
            row -> new IntakeState(row.getInt(1), row.getLong(2), row.getString(3)))
        .stream()
        .filter(it -> it.version() == TABLES_VERSION)
        .findFirst()
        .orElseThrow(() ->
            StorageException.fatal(
                "escrow_intake_state is empty, or has an unknown version",
                "If the schema is a copy without data, drop the tables escrow_intake*."));
  }

  private void createOutbox(DatabaseVendor vendor) throws SQLException {
    if (vendor == DatabaseVendor.POSTGRESQL
        && !exists(ApplicationTable.OUTBOX.tableName())
        && sql.text("select to_regprocedure('escrow_outbox_add(text, bytea, jsonb)')::text")
            .isPresent()) {
      throw StorageException.fatal(
          "the intake's schema has SQL routines that use an outbox in another schema",
          "Install those routines in the schema of their tables, and drop them from this one.");
    }
    // Even "create index if not exists" would lock an outbox that is in use.
    if (!exists("escrow_outbox_relay")) {
      execute(TableSchema.DEFAULT.script(vendor, ApplicationTable.OUTBOX));
    }
    if (!exists(ApplicationTable.OUTBOX_SENT.tableName())) {
      execute(TableSchema.DEFAULT.script(vendor, ApplicationTable.OUTBOX_SENT));
    }
  }

  private RowCounts moveRows(IntakeState state, StoreFence store) throws SQLException {
    long stored = state.needsStore() ? deleteStoredRows(state, store.fence(state.source())) : 0;
    long rejected = move(REJECTED, state.source());
    return new RowCounts(move(WAITING, state.source()), rejected, stored);
  }

  private long deleteStoredRows(IntakeState state, StoreProgress progress) throws SQLException {
    if (!state.owner().isEmpty()
        && !state.owner().equals(progress.store())
        && sql.text("select id from " + WAITING + " limit 1").isPresent()) {
      throw StorageException.fatal(
          "the intake has waiting rows, and only its store %s knows which of them are already messages"
              .formatted(state.owner()),
          "Pass --server with a server of that store. If the store is gone for good, run \"update escrow_intake_state set store = ''\".");
    }
    long deleted = 0;
    for (StoredRow row : progress.storedRows()) {
      deleted +=
          sql.update(
              "delete from " + WAITING + " where id = ? and enqueued_at_ms between ? and ?",
              row.id(),
              row.enqueuedFromMs(),
              row.enqueuedToMs());
    }
    return deleted;
  }

  /** Copies the rows in the order of their ids. The bodies stay in the database. */
  private long move(String table, long source) throws SQLException {
    boolean rejected = table.equals(REJECTED);
    // The prefix keeps the relay from retrying a message that its sender may have given up.
    String reason =
        rejected ? "'waits for an operator: ' || left(reason, " + MAX_REASON_CHARS + ")" : "null";
    String copy =
        """
        insert into escrow_outbox (nonce, key_hash, state, message_id, properties, topic, created_at_ms, body_bytes, body, reason)
        select ?, ?, ?, ?, ?, topic, enqueued_at_ms, octet_length(body), body, %s from %s where id = ?
        """
            .formatted(reason, table);
    try (PreparedStatement insert = connection.prepareStatement(copy)) {
      List<IntakeRow> page = pageAfter(Long.MIN_VALUE, table, source);
      for (; !page.isEmpty(); page = pageAfter(page.getLast().id(), table, source)) {
        for (IntakeRow row : page) {
          // The later rows of its key have overtaken a rejected row, so it must not block the key.
          insert.setLong(1, row.nonce());
          insert.setLong(2, rejected ? row.nonce() : row.keyHash());
          insert.setString(3, rejected ? "rejected:" + row.nonce() : "new");
          insert.setString(4, row.messageId());
          insert.setBytes(5, row.encodedProperties());
          insert.setLong(6, row.id());
          insert.addBatch();
        }
        insert.executeBatch();
      }
    }
    return sql.update("delete from " + table);
  }

  private List<IntakeRow> pageAfter(long id, String table, long source) throws SQLException {
    return sql.query(
        "select %s from %s where id > ? order by id limit %s"
            .formatted(IntakeRow.COLUMNS, table, PAGE_ROWS),
        row -> read(row, table, source),
        id);
  }

  private static IntakeRow read(ResultSet row, String table, long source) throws SQLException {
    try {
      return IntakeRow.read(row, source);
    } catch (IllegalArgumentException e) {
      throw StorageException.fatal(
          "the row %s of %s cannot be a message: %s"
              .formatted(row.getLong("id"), table, e.getMessage()),
          "Correct or delete the row, and repeat the conversion.");
    }
  }

  private static String grantOf(ResultSet row) throws SQLException {
    return (row.getString(2).equals("INSERT") ? SENDER_GRANT : RELAY_GRANT)
        .formatted(row.getString(1));
  }

  private void installRoutines() throws SQLException {
    // Routines without a schema in their text are bound to the tables that this session sees.
    boolean isPlainName = schema != null && schema.matches("[a-z_][a-z0-9_]*");
    TableSchema target = isPlainName ? TableSchema.of(schema) : TableSchema.DEFAULT;
    for (String statement : SqlRoutines.statements(DatabaseVendor.POSTGRESQL, target)) {
      execute(statement);
    }
    // The comment would tell a starter of version 1 to insert into the intake directly.
    execute(
        "comment on function escrowmq_send(text, bytea, text, text, jsonb, text, timestamptz) is null");
  }

  private boolean exists(String table) throws SQLException {
    return new TableLocator(TableSchema.DEFAULT, table).exists(connection);
  }

  private void execute(String script) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(script);
    }
  }
}
