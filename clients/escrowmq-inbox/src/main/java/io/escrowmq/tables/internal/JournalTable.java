package io.escrowmq.tables.internal;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Action;
import io.escrowmq.tables.PostgresTransactionMark;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.TableSchema;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The statements on the table {@code escrow_tx} that one connection reaches. {@code Journal}
 * describes the rows. Not thread-safe.
 */
public final class JournalTable {

  public static final String NAME = "escrow_tx";

  /** The SQL condition for the rows of transactions. */
  public static final String IS_TRANSACTION = "state <> 'J'";

  /** Followed by the {@link TableOwner}. */
  public static final String OWNER_ROW = "clusterid:";

  private static final System.Logger LOG = System.getLogger(JournalTable.class.getName());
  private static final int STATEMENT_SECONDS = 3;
  private static final String NAME_ROW = "journal:";

  /** Followed by the digits of the group and the time in a key. */
  private static final String CLEANED_ROW = "cleaned";

  private static final int MAX_MARKS = 10_000;
  private static final int MAX_KEYS_PER_STATEMENT = 500;

  private final Connection connection;
  private final String table;
  private final String insert;
  private final Dialect dialect;
  private final TableLocator locator;

  /** Has no timeout, because setting one costs as much as writing a row. */
  private final Sql sql;

  /** For check-backs, which must not wait long for a transaction. */
  private final Sql timed;

  /** The result of {@link #insert}. */
  public enum Insertion {
    WRITTEN,
    /** Written in a serializable transaction of PostgreSQL; see {@link #existingByInsert}. */
    WRITTEN_SERIALIZABLE,
    /** Nothing was written, because the connection reaches another table. */
    OTHER_LOCATION
  }

  /** The row that the database finds for a key, which may be the row of an equated key. */
  private record Row(boolean isOwn, boolean isCommitted) {}

  public JournalTable(TableSchema schema, Connection connection) throws SQLException {
    this.connection = connection;
    this.table = schema.qualify(NAME);
    this.insert = "insert into " + table + " (tx_id, state) ";
    this.dialect = Dialect.of(connection);
    this.locator = new TableLocator(schema, NAME);
    this.sql = Sql.on(connection);
    this.timed = new Sql(connection, STATEMENT_SECONDS);
  }

  public DatabaseLogin login() throws SQLException {
    return DatabaseLogin.of(connection);
  }

  /** Whether a query would fix the snapshot of a transaction that the application has begun. */
  public boolean queriesFixSnapshot() {
    return dialect == Dialect.MYSQL;
  }

  /** Returns the database and schema of the table. */
  public String location() throws SQLException {
    return locator.location(connection);
  }

  /** Returns the journal's names in ascending order. Concurrent first uses create several. */
  public List<String> names() throws SQLException {
    String query =
        "select tx_id from "
            + table
            + " where tx_id > 'journal' and tx_id < 'journam' and state = 'J'";
    return timed.texts(query).stream()
        .map(row -> row.substring(NAME_ROW.length()))
        .sorted()
        .toList();
  }

  /** Returns the journal's first name, and creates one if necessary. */
  public String name() throws SQLException {
    List<String> names = names();
    if (!names.isEmpty()) {
      return names.get(0);
    }
    String name = JournalRandomness.name();
    timed.update(insert + "values (?, 'J')", NAME_ROW + name);
    return name;
  }

  /**
   * Returns the journal's owner. If clusters have claimed it concurrently, the first row counts.
   */
  public TableOwner owner() throws SQLException {
    return ownerRows().stream()
        .findFirst()
        .map(row -> TableOwner.parse(row.substring(OWNER_ROW.length())))
        .orElse(TableOwner.NONE);
  }

  /** Whether the database has checkpoints, which bind it to its cluster. */
  public boolean hasClaimedInbox() throws SQLException {
    return InboxOwnerRow.isClaimed(locator.schema(), connection);
  }

  /** Replaces the owner without an update, for which applications have no privilege. */
  public void setOwner(TableOwner owner) throws SQLException {
    String row = OWNER_ROW + owner.text();
    insertIfAbsent(row, "J");
    delete(ownerRows().stream().filter(other -> !other.equals(row)).toList());
  }

  private List<String> ownerRows() throws SQLException {
    return keysBetween("clusterid", "clusterie", MAX_KEYS_PER_STATEMENT).stream()
        .filter(row -> row.startsWith(OWNER_ROW))
        .toList();
  }

  /** Returns the marks of an instance, or for an empty text a page of all marks. */
  public List<SenderMark> marks(String instance) throws SQLException {
    String prefix = SenderMark.PREFIX + instance;
    return keysBetween(prefix, prefix + "g", MAX_MARKS).stream()
        .flatMap(row -> SenderMark.parse(row).stream())
        .toList();
  }

  public void addMark(SenderMark mark) throws SQLException {
    insertIfAbsent(mark.key(), "J"); // earlier libraries ignore rows with the state of a name
  }

  /** Returns the time of the newest deleted row of the key's group, or -1. */
  public long cleanedUntilMs(String key) throws SQLException {
    String prefix = cleanedPrefix(key);
    return cleanedRows(prefix).stream()
        .mapToLong(row -> HexFormat.fromHexDigitsToLong(row.substring(prefix.length())))
        .max()
        .orElse(-1);
  }

  /** Records that the rows of the key's group are about to be deleted, up to the key's time. */
  public void markCleanedUntil(String key) throws SQLException {
    String prefix = cleanedPrefix(key);
    String mark = prefix + key.split("-", -1)[1];
    insertIfAbsent(mark, "J");
    deleteObsolete(cleanedRows(prefix).stream().filter(it -> it.compareTo(mark) < 0).toList());
  }

  private static String cleanedPrefix(String key) {
    return CLEANED_ROW + key.split("-", -1)[0];
  }

  private List<String> cleanedRows(String prefix) throws SQLException {
    return keysBetween(prefix, prefix + "g", MAX_KEYS_PER_STATEMENT).stream()
        .filter(row -> row.matches(prefix + "[0-9a-f]{11}"))
        .toList();
  }

  /** Writes the row {@code 'C'}, and returns false if the key has a row. */
  public boolean tryInsert(String key) throws SQLException {
    // On PostgreSQL, a savepoint would need a round trip, and cost as much as writing the row.
    return dialect == Dialect.POSTGRESQL
        ? sql.update(insert + "values (?, 'C') on conflict do nothing", key) > 0
        : dialect.tryInsert(connection, insert + "values (?, 'C')", key);
  }

  /**
   * Writes the row {@code 'C'} in one round trip, if the table has the expected location.
   *
   * @param mark set in the same round trip
   */
  public Insertion insert(String key, String location, @Nullable PostgresTransactionMark mark)
      throws SQLException {
    String actual = locator.locationSql(dialect);
    if (dialect == Dialect.POSTGRESQL) {
      String row =
          "select ?, 'C' where "
              + actual
              + " = ? returning current_setting('transaction_isolation')";
      return sql.executeMarked(insert + row, mark, JournalTable::firstText, key, location)
          .map(it -> it.equals("serializable") ? Insertion.WRITTEN_SERIALIZABLE : Insertion.WRITTEN)
          .orElse(Insertion.OTHER_LOCATION);
    }
    String row = "select ?, 'C' from dual where cast(" + actual + " as binary) = ?";
    boolean written =
        dialect == Dialect.MYSQL
            ? sql.update(insert + row, key, location) > 0
            : location().equals(location) && sql.update(insert + "values (?, 'C')", key) > 0;
    return written ? Insertion.WRITTEN : Insertion.OTHER_LOCATION;
  }

  private static Optional<String> firstText(PreparedStatement request) throws SQLException {
    return Sql.rows(request.getResultSet(), row -> row.getString(1)).stream().findFirst();
  }

  /** Returns the keys for which the connection sees a row {@code 'C'}. */
  public Set<String> existing(List<String> keys) throws SQLException {
    Set<String> found = new HashSet<>();
    for (List<String> part : Sql.parts(keys, MAX_KEYS_PER_STATEMENT)) {
      String query = "select tx_id from " + table + " where state = 'C' and tx_id in (";
      found.addAll(sql.texts(query + Sql.repeat("?", part) + ")", part.toArray()));
    }
    return found;
  }

  /**
   * Like {@link #existing}, for the own rows of a serializable transaction of PostgreSQL. There, a
   * query would take a predicate lock on the index page into which all senders insert, and cause
   * serialization failures. This method instead inserts a row {@code 'R'} for each missing key.
   */
  public Set<String> existingByInsert(List<String> keys) throws SQLException {
    Set<String> found = new HashSet<>(keys);
    for (List<String> part : Sql.parts(keys, MAX_KEYS_PER_STATEMENT)) {
      String rows = "values " + Sql.repeat("(?, 'R')", part);
      sql.texts(insert + rows + " on conflict do nothing returning tx_id", part.toArray())
          .forEach(found::remove);
    }
    return found;
  }

  /** Returns the first keys between two exclusive bounds. */
  public List<String> keysBetween(String after, String before, int limit) throws SQLException {
    String query = "select tx_id from " + table + " where tx_id > ? and tx_id < ? order by tx_id";
    return sql.texts(query + dialect.limit(limit), after, before);
  }

  @SuppressWarnings("DistinctVarargsChecker")
  public int delete(List<String> keys) throws SQLException {
    int deleted = 0;
    for (List<String> part : Sql.parts(keys, MAX_KEYS_PER_STATEMENT)) {
      // The first condition selects the index, and the second spares the rows of equated keys.
      String delete =
          "delete from %s where tx_id in (%s) and %s in (%s)%s"
              .formatted(
                  table,
                  Sql.repeat("?", part),
                  dialect.exact("tx_id"),
                  Sql.repeat(dialect.exact("?"), part),
                  dialect.stopAfter(part.size(), "tx_id"));
      deleted += sql.update(delete, Stream.concat(part.stream(), part.stream()).toArray());
    }
    return deleted;
  }

  /** Deletes at read committed, in which MySQL takes no gap locks that would block senders. */
  public int deleteObsolete(List<String> keys) throws SQLException {
    return PooledConnections.withReadCommitted(connection, same -> delete(keys));
  }

  /**
   * For the server's SQL check: returns whether a missing row proves no rollback, because the
   * starter may have written it into another journal, or deleted it.
   */
  public boolean mayLackRow(String key) throws SQLException {
    Set<String> ids = new HashSet<>();
    for (String name : names()) {
      ids.add(JournalKeys.idOf(name, location(), ""));
      ids.add(JournalKeys.idOf(name, location(), login().url()));
    }
    // An operator has named this database as the group's, and a single pool reaches no clone of it.
    boolean only =
        JournalKeys.isFromSinglePool(key) && ids.contains(JournalKeys.journalId(key).orElse(""));
    return (!only && !JournalKeys.belongsTo(key, this, ids))
        || JournalKeys.isNewerThan(key, this)
        || JournalKeys.mayBeCleaned(key, this);
  }

  /** Returns whether the key's row is {@code 'C'}; empty if the connection sees no row. */
  public Optional<Boolean> read(String key) throws SQLException {
    return find(key, "").filter(Row::isOwn).map(Row::isCommitted);
  }

  /** Returns whether the open transaction still has the row that it has written. */
  public boolean hasOwnRow(String key) throws SQLException {
    return find(key, dialect.withoutSnapshot())
        .filter(row -> row.isOwn() && row.isCommitted())
        .isPresent();
  }

  /** Returns the cause and the remedy if the row of an equated key has taken the key's place. */
  public Optional<String> conflict(String key) throws SQLException {
    return find(key, "")
        .filter(row -> !row.isOwn())
        .map(row -> StoredKeys.conflict(dialect, table, "tx_id", key));
  }

  private Optional<Row> find(String key, String locking) throws SQLException {
    return timed
        .query(
            "select tx_id, state from " + table + " where tx_id = ?" + locking,
            row -> new Row(StoredKeys.has(row, 1, key), "C".equals(row.getString(2))),
            key)
        .stream()
        .findFirst();
  }

  /** Like {@link #read}, on a connection of any isolation level without an open transaction. */
  public Optional<Boolean> readCommitted(String key) throws SQLException {
    return confirmed(_ -> read(key));
  }

  /** Returns an outcome only if a failover to the synchronous standby cannot undo it. */
  private Optional<Boolean> confirmed(Action<Optional<Boolean>> reader) throws SQLException {
    return PooledConnections.withReadCommitted(
        connection,
        same -> {
          Optional<Boolean> outcome = reader.apply(same);
          if (dialect == Dialect.POSTGRESQL && outcome.isPresent()) {
            ConfirmedCommit.coverReads(same);
            ConfirmedCommit.commit(same);
          }
          return outcome;
        });
  }

  /** Implements {@code Journal.hasCommitted}. The connection must have no open transaction. */
  public Optional<Boolean> settle(String key) throws SQLException {
    try {
      // Under repeatable read, MariaDB deadlocks here, and the select does not see the row that the
      // insert waited for.
      return confirmed(_ -> rollBackOrRead(key));
    } catch (SQLException e) {
      if (isBusy(e)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Writes a row outside a sender's transaction, and returns false if the key has a row. */
  private boolean insertIfAbsent(String key, String state) throws SQLException {
    if (dialect == Dialect.POSTGRESQL) {
      return timed.update(insert + "values (?, ?) on conflict do nothing", key, state) > 0;
    }
    // MySQL and MariaDB let a privileged user write to a former primary, which may lack the row
    // 'C'. No user bypasses innodb_read_only, which a compatible product may not have.
    String row =
        dialect == Dialect.MYSQL
            ? "select ?, ? from dual where concat(@@global.read_only) in ('0', 'OFF')"
            : "values (?, ?)";
    try {
      if (timed.update(insert + row, key, state) == 0) {
        throw SqlErrors.readOnly();
      }
      return true;
    } catch (SQLException e) {
      if (!SqlErrors.isConstraintViolation(e)) {
        throw e;
      }
      return false;
    }
  }

  private Optional<Boolean> rollBackOrRead(String key) throws SQLException {
    if (insertIfAbsent(key, "R")) {
      return Optional.of(false);
    }
    Optional<Boolean> outcome = read(key);
    if (outcome.isEmpty()) {
      // Not a rollback: the transaction can still commit after the other row has been deleted.
      conflict(key)
          .ifPresent(
              it -> LOG.log(System.Logger.Level.WARNING, "a transaction stays undecided: " + it));
    }
    return outcome;
  }

  /** Whether the failure is due to a transaction in flight, a deadlock or a statement timeout. */
  public static boolean isBusy(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return e instanceof SQLTimeoutException
        || state.startsWith("40") // serialization failure, deadlock
        || state.equals("57014") // PostgreSQL, H2: canceled by the statement timeout
        || state.equals("55P03") // PostgreSQL: lock not available
        || state.equals("HYT00") // H2: lock timeout
        || state.equals("70100") // MariaDB: interrupted by the statement timeout
        || e.getErrorCode() == 1205; // MariaDB: lock wait timeout
  }
}
