package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.KeepSentRow;
import io.escrowmq.tables.internal.OwnerRows;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The table {@code escrow_outbox_relay}: one row for the lease, one row for each broker, and
 * <em>attributes</em>: rows with a text in {@code sole_broker}, which earlier libraries ignore.
 *
 * <p>The holder increments a heartbeat. Another relay takes the lease after it has seen no change
 * for {@link #TIMEOUT_MS} on its own monotonic clock. Safety depends only on the epoch.
 */
final class RelayLease {
  static final long RENEWAL_INTERVAL_MS = 1_000;
  static final long TIMEOUT_MS = 3_000;
  static final long NO_HOLDER = 0;

  private static final String LEASE = "lease";
  private static final String HELD = "name = '" + LEASE + "' and holder = ? and epoch = ?";

  private final RelayConnection connection;
  private final String table;
  private final long holder;
  private final RelayContext context;
  private final Set<String> registeredBrokers = new HashSet<>();
  private volatile Map<String, Entry> entries = Map.of();
  private @Nullable Entry previousLease;
  private long unchangedSinceMs;
  private volatile long vacantAtMs;
  private long epoch;
  private long highestEpoch;
  private long heartbeat;
  private @Nullable String soleBroker;

  /** The text of {@link KeepSentRow} at the beginning of the epoch. */
  private String keepSent = "";

  /**
   * A row. In a broker's row, the holder is the last relay that was allowed to append.
   *
   * @param inheritedBatch the fingerprint of the broker's last batch before that relay's appends;
   *     in the lease's row, the holder again, or a relay of 1.2.0 would displace the holder
   */
  private record Entry(
      String source,
      long epoch,
      long holder,
      long heartbeat,
      long inheritedBatch,
      @Nullable String soleBroker) {}

  /** Decides from the rows just read whether this relay may have the lease. */
  interface Admission {
    boolean admits() throws SQLException;
  }

  /**
   * Creates a lease that is not held.
   *
   * @param holder a random number; {@link #NO_HOLDER} for a relay that never takes the lease
   */
  RelayLease(RelayConnection connection, OutboxTable table, long holder, RelayContext context) {
    this.connection = connection;
    this.table = table.relayTableName();
    this.holder = holder;
    this.context = context;
  }

  /**
   * Reads the rows, and returns whether the table belongs to this relay's cluster. Otherwise frees
   * the lease if this relay has it.
   */
  boolean read(Admission admission) throws SQLException {
    previousLease = entries.get(LEASE);
    load();
    // A move changes the epoch, so an acquisition fails if the owner has changed since this read.
    if (!admission.admits()) {
      releaseIfHeld();
      return false;
    }
    if (holder != NO_HOLDER && !entries.containsKey(LEASE)) {
      insertIfAbsent(LEASE, newSource());
      load();
    }
    return true;
  }

  /** Whether the lease is free, has expired, or belongs to this relay. Call after {@link #read}. */
  boolean isAvailable() throws SQLException {
    if (holder == NO_HOLDER) {
      return false;
    }
    Entry current = entry(LEASE);
    if (!current.equals(previousLease)) {
      unchangedSinceMs = context.nowMs();
    }
    boolean foreign = current.holder() != NO_HOLDER && current.holder() != holder;
    if (!foreign || previousLease == null || current.equals(previousLease)) {
      vacantAtMs = context.nowMs();
    }
    return !foreign || context.nowMs() - unchangedSinceMs >= TIMEOUT_MS;
  }

  /** Begins a new epoch, unless the lease has changed since the last read. */
  boolean tryAcquire() throws SQLException {
    Entry current = entry(LEASE);
    epoch = Math.max(highestEpoch, current.epoch()) + 1;
    highestEpoch = epoch;
    heartbeat = current.heartbeat() + 1;
    registeredBrokers.clear();
    if (update(
            "holder = ?, inherited_batch = ?, epoch = ?, heartbeat = ? where heartbeat = ? and "
                + HELD,
            holder,
            holder,
            epoch,
            heartbeat,
            current.heartbeat(),
            current.holder(),
            current.epoch())
        == 0) {
      return false;
    }
    // The previous holder may have changed the sole broker since the first read.
    load();
    soleBroker = entry(LEASE).soleBroker();
    keepSent = attribute(KeepSentRow.NAME);
    return true;
  }

  /**
   * Returns false if another relay has the lease, the database has gone back in time, or the
   * table's time for sent batches has changed.
   */
  boolean renew() throws SQLException {
    int rows =
        update(
            "heartbeat = heartbeat + 1 where holder = ? and epoch = ? and heartbeat = ? and "
                + countIs(0, "name = '" + KeepSentRow.NAME + "' and sole_broker <> ?"),
            holder,
            epoch,
            heartbeat,
            // Oracle takes an empty text for null.
            keepSent.isEmpty() ? "-" : keepSent);
    heartbeat++;
    return rows == 1 + registeredBrokers.size();
  }

  /** Returns when {@link #isAvailable} last saw no sign of another live holder. Thread-safe. */
  long vacantAtMs() {
    return vacantAtMs;
  }

  long heartbeat() {
    return heartbeat;
  }

  void release() throws SQLException {
    update("holder = ? where " + HELD, NO_HOLDER, holder, epoch);
  }

  /** Makes the next epoch higher than a broker's epoch. */
  void observeEpoch(long brokerEpoch) {
    highestEpoch = Math.max(highestEpoch, brokerEpoch);
  }

  /** Returns the SQL condition that this epoch is current, and adds its parameters. */
  String heldCondition(List<@Nullable Object> values) throws SQLException {
    return connection.dialect().existsLocked(table, heldRow(values));
  }

  /**
   * Waits until the standby has the rows that were just read. A sender's row is visible even if its
   * own wait was cancelled. The lock on the lease is a write, so its commit waits.
   */
  void awaitStandby() throws SQLException {
    if (connection.hasStandby()) {
      List<@Nullable Object> values = new ArrayList<>();
      requireHeld(
          connection.query("select 1 where " + heldCondition(values), values, _ -> 1).size());
    }
  }

  /** Like {@link #heldCondition} without the lock, for an update of the lease's own table. */
  String heldConditionInOwnTable(List<@Nullable Object> values) {
    return countIs(1, heldRow(values));
  }

  /**
   * MySQL lets an update read its table only through a materialized derived table, which the count
   * enforces.
   */
  private String countIs(int rows, String condition) {
    return "(select n from (select count(*) n from %s where %s) counted) = %s"
        .formatted(table, condition, rows);
  }

  /**
   * Returns the SQL condition that selects the lease's row while this epoch is current, and adds
   * its parameters.
   */
  String heldRow(List<@Nullable Object> values) {
    values.add(holder);
    values.add(epoch);
    values.add(heartbeat);
    // A database that went back within the epoch has an older heartbeat.
    return HELD + " and heartbeat = ?";
  }

  /** Returns the broker that receives new rows without an assignment, or null. */
  @Nullable String soleBroker() {
    return soleBroker;
  }

  void setSoleBroker(@Nullable String broker) throws SQLException {
    requireHeld(update("sole_broker = ? where " + HELD, broker, holder, epoch));
    soleBroker = broker;
  }

  /** Returns the names under which the brokers know the table. Thread-safe. */
  List<String> sources() {
    Map<String, Entry> known = entries;
    String prefix =
        known.keySet().stream().anyMatch(it -> it.startsWith(RowStates.ASSIGNED))
            ? RowStates.ASSIGNED
            : LEASE;
    return known.entrySet().stream()
        .filter(row -> row.getKey().startsWith(prefix))
        .map(row -> row.getValue().source())
        .distinct()
        .toList();
  }

  Lease at(String broker) throws SQLException {
    return byBroker().apply(broker);
  }

  /** Returns the lease at a broker that has no row. */
  Lease atOrigin() throws SQLException {
    return new Lease(origin(), epoch, HexFormat.of().toHexDigits(holder));
  }

  /** Returns a snapshot of the lease at each broker, for any thread. */
  Function<String, Lease> byBroker() throws SQLException {
    Map<String, Entry> known = entries;
    Entry first = entry(LEASE);
    long current = epoch;
    return broker ->
        new Lease(
            known.getOrDefault(RowStates.ASSIGNED + broker, first).source(),
            current,
            HexFormat.of().toHexDigits(holder));
  }

  /** Returns the table's first source. */
  String origin() throws SQLException {
    return entry(LEASE).source();
  }

  BatchIdentity identityOf(List<OutboxRow> rows, long previousSequence) {
    return new BatchIdentity(
        holder, heartbeat, OutboxRow.ids(rows), context.wallClockMs(), previousSequence);
  }

  /** Returns the database's record of the relays that have appended to a broker. */
  BrokerRecord recordOf(String broker) throws SQLException {
    load();
    Entry known = entries.get(RowStates.ASSIGNED + broker);
    return known == null
        ? new BrokerRecord(NO_HOLDER, 0, 0)
        : new BrokerRecord(known.holder(), known.heartbeat(), known.inheritedBatch());
  }

  /** The last relay that was allowed to append to a broker, and the batch that it found there. */
  record BrokerRecord(long holder, long heartbeat, long inheritedBatch) {}

  /**
   * Records that this relay appends to a broker after the given batch.
   *
   * <p>If the database has no record of that batch, the database was restored or is a copy. The
   * table then gets a new source, because the relay of the original may still need that batch.
   *
   * @param own false to change the source, which must then be claimed
   */
  void register(String broker, String source, BatchIdentity last, boolean own) throws SQLException {
    String name = RowStates.ASSIGNED + broker;
    if (!entries.containsKey(name)) {
      insertIfAbsent(name, source);
    }

    List<@Nullable Object> values =
        new ArrayList<>(
            List.of(
                own ? source : newSource(),
                epoch,
                holder,
                heartbeat,
                // The new source can send the same first row again, in a batch with further rows.
                own ? last.fingerprint() : 0L,
                name,
                source,
                epoch));
    String clauses =
        "source_id = ?, epoch = ?, holder = ?, heartbeat = ?, inherited_batch = ? where name = ? and source_id = ? and epoch <= ? and "
            + heldConditionInOwnTable(values);
    requireHeld(update(clauses, values.toArray()));
    registeredBrokers.add(broker);
    load();
  }

  /** Returns an attribute as of the last read; empty if the table has none. */
  String attribute(String name) {
    Entry row = entries.get(name);
    return row == null ? "" : Objects.toString(row.soleBroker(), "");
  }

  /** Returns a row's source as of the last read; empty if the table has no such row. */
  String sourceOf(String name) {
    Entry row = entries.get(name);
    return row == null ? "" : row.source();
  }

  /** Empties an attribute, and stores a text as the source of its row. */
  void clearAttribute(String name, String source) throws SQLException {
    List<@Nullable Object> values = new ArrayList<>(List.of(source, name));
    String clauses =
        "sole_broker = null, source_id = ? where name = ? and " + heldConditionInOwnTable(values);
    requireHeld(update(clauses, values.toArray()));
    load();
  }

  /** Returns the rest of the names of the attributes with this prefix and value. */
  List<String> attributesWith(String prefix, String value) {
    return namesAfter(prefix).stream().filter(it -> attribute(prefix + it).equals(value)).toList();
  }

  /** Returns the rest of the names of the rows with this prefix, as of the last read. */
  List<String> namesAfter(String prefix) {
    return entries.keySet().stream()
        .filter(name -> name.startsWith(prefix))
        .map(name -> name.substring(prefix.length()))
        .toList();
  }

  /** Fails if another session has changed the attribute since the last read. */
  void setAttribute(String name, String value) throws SQLException {
    requireHeld(trySetAttribute(name, value) ? 1 : 0);
  }

  /** Returns false if another session has changed the attribute since the last read. */
  boolean trySetAttribute(String name, String value) throws SQLException {
    String before = attribute(name);
    if (before.equals(value)) {
      return true;
    }
    if (!entries.containsKey(name)) {
      // Earlier libraries send a wake-up for the source of each row.
      insertIfAbsent(name, entries.containsKey(LEASE) ? origin() : "none");
    }
    int rows =
        update(
            "sole_broker = ? where name = ? and (sole_broker is null or sole_broker = ?)",
            value,
            name,
            before);
    if (rows > 0) {
      load();
    }
    return rows > 0;
  }

  /** Returns the heartbeat of any holder as of the last read. */
  long observedHeartbeat() {
    return entries.containsKey(LEASE) ? entries.get(LEASE).heartbeat() : 0;
  }

  boolean isFree() {
    return !entries.containsKey(LEASE) || entries.get(LEASE).holder() == NO_HOLDER;
  }

  void releaseIfHeld() throws SQLException {
    if (!isFree() && entry(LEASE).holder() == holder) {
      release();
    }
  }

  boolean hasRow(String name) {
    return entries.containsKey(name);
  }

  void revoke() throws SQLException {
    update(OwnerRows.REVOKE_LEASE);
  }

  /** Gives the table a source that no broker knows. */
  void renewOrigin() throws SQLException {
    requireHeld(update("source_id = ? where " + HELD, newSource(), holder, epoch));
    load();
  }

  private String newSource() {
    return HexFormat.of().toHexDigits(holder) + "-" + epoch;
  }

  private Entry entry(String name) throws SQLException {
    Entry entry = entries.get(name);
    if (entry == null) {
      throw new SQLException("the row '" + name + "' of " + table + " has been deleted");
    }
    return entry;
  }

  /** Reads all rows again. */
  void load() throws SQLException {
    Map<String, Entry> loaded = new TreeMap<>();
    connection
        .queryAnyServer(
            "select name, source_id, epoch, holder, heartbeat, inherited_batch, sole_broker from "
                + table,
            List.of(),
            row ->
                Map.entry(
                    row.getString(1),
                    new Entry(
                        row.getString(2),
                        row.getLong(3),
                        row.getLong(4),
                        row.getLong(5),
                        row.getLong(6),
                        row.getString(7))))
        .forEach(row -> loaded.put(row.getKey(), row.getValue()));
    entries = loaded;
  }

  private void insertIfAbsent(String name, String source) throws SQLException {
    try {
      connection.update(
          "insert into "
              + table
              + " (name, source_id, epoch, holder, heartbeat) values (?, ?, 0, 0, 0)",
          List.of(name, source));
    } catch (SQLException e) {
      if (!SqlErrors.isConstraintViolation(e)) {
        throw e;
      }
    }
  }

  private int update(String clauses, @Nullable Object... values) throws SQLException {
    connection.verifyPrimary();
    return connection.update(
        "update " + table + " set " + clauses, Arrays.<@Nullable Object>asList(values));
  }

  static void requireHeld(int updatedRows) throws SQLException {
    if (updatedRows == 0) {
      throw new SQLException("another relay has taken the lease");
    }
  }
}
