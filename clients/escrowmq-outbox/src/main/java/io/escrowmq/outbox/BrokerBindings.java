package io.escrowmq.outbox;

import io.escrowmq.tables.internal.JournalKeys;
import io.escrowmq.tables.internal.OwnerRows;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the rows that name brokers, after a broker was renamed or the table has moved to another
 * cluster. Each change can be repeated after a failure. Needs the lease.
 */
final class BrokerBindings {
  private static final Logger log = LoggerFactory.getLogger(BrokerBindings.class);

  /** Followed by a broker's name: the attribute with the id of its shard. */
  private static final String SHARD = "shard:";

  /** Begins the broker's name of a former cluster's batches that the current cluster has too. */
  static final String COPIED_BATCHES = "copied:";

  /** Followed by the former origin: the source of the row of positions while a move is applied. */
  private static final String MOVING = "moving:";

  /** The shard is last, because it shows that a renaming is incomplete. */
  private static final List<String> ROW_PREFIXES =
      List.of(OwnerRows.SENT, SenderLossLog.PREFIX, RowStates.ASSIGNED, SHARD);

  private final RelayConnection connection;
  private final OutboxTable table;
  private final RelayLease lease;
  private final KeepSentPolicy keepSent;

  BrokerBindings(
      RelayConnection connection, OutboxTable table, RelayLease lease, KeepSentPolicy keepSent) {
    this.connection = connection;
    this.table = table;
    this.lease = lease;
    this.keepSent = keepSent;
  }

  /**
   * Records a broker's shard. Returns false if the broker has taken over the rows of a former name.
   */
  boolean bind(String broker, String shardId, List<String> listed) throws SQLException {
    List<String> names = lease.attributesWith(SHARD, shardId);
    // A server with several names has a position for each, so its rows cannot follow the shard id.
    if (names.size() == 1 && !listed.contains(names.get(0)) && !lease.hasRow(SHARD + broker)) {
      rename(names.get(0), broker);
      return false;
    }
    lease.setAttribute(SHARD + broker, shardId);
    return true;
  }

  private void rename(String from, String to) throws SQLException {
    moveRows(RowStates.ASSIGNED + to, "=", RowStates.ASSIGNED + from);
    if (from.equals(lease.soleBroker())) {
      lease.setSoleBroker(to);
    }
    if (keepSent.keepMs() > 0) {
      connection.update(
          "update " + table.sentTableName() + " set broker = ? where broker = ?",
          List.of(to, from));
    }
    for (String prefix : ROW_PREFIXES) {
      // A relay of an earlier library may have used the new name.
      if (!lease.hasRow(prefix + to)) {
        connection.update(
            "update " + table.relayTableName() + " set name = ? where name = ?",
            List.of(prefix + to, prefix + from));
      }
    }
    log.info("{}: broker {} was renamed to {}, and keeps its rows", table.name(), from, to);
  }

  /** Returns the cluster that the rows of brokers refer to; empty if there is none. */
  String cluster() {
    String cluster = lease.attribute(OwnerRows.POSITIONS);
    String source = lease.sourceOf(OwnerRows.POSITIONS);
    if (!cluster.isEmpty()) {
      return cluster;
    }
    if (source.startsWith(OwnerRows.MOVED)) {
      return source.substring(OwnerRows.MOVED.length());
    }
    return source.startsWith(MOVING) ? "of an unfinished move" : "";
  }

  /** Stores the cluster as a move does, where a relay of 1.1.0 does not look for it. */
  void hideCluster() throws SQLException {
    String cluster = lease.attribute(OwnerRows.POSITIONS);
    if (!cluster.isEmpty()) {
      lease.clearAttribute(OwnerRows.POSITIONS, OwnerRows.MOVED + cluster);
    }
  }

  /** Returns the brokers' names of the batches that a new cluster may need. */
  List<String> brokersWithBatches() throws SQLException {
    if (!keepSent.mayHaveBatches()) {
      return List.of();
    }
    return connection
        .query(
            "select distinct broker from " + table.sentTableName(),
            List.of(),
            row -> row.getString(1))
        .stream()
        .filter(broker -> !broker.startsWith(OwnerRows.TEST_BATCHES))
        .sorted()
        .toList();
  }

  /** Returns the brokers that this table has recorded. */
  Set<String> formerBrokers() throws SQLException {
    Set<String> names = new HashSet<>(brokersWithBatches());
    names.addAll(lease.namesAfter(OwnerRows.SENT));
    return names;
  }

  /** Gives the table a source that no broker knows, once for each move. Returns the former one. */
  String beginMove() throws SQLException {
    if (!lease.attribute(OwnerRows.POSITIONS).isEmpty()
        || !lease.sourceOf(OwnerRows.POSITIONS).startsWith(MOVING)) {
      lease.clearAttribute(OwnerRows.POSITIONS, MOVING + lease.origin());
    }
    String formerOrigin = lease.sourceOf(OwnerRows.POSITIONS).substring(MOVING.length());
    if (formerOrigin.equals(lease.origin())) {
      lease.renewOrigin();
    }
    return formerOrigin;
  }

  /** Deletes the record of each broker's last batch, which must not outlast that kept batch. */
  void forgetLastBatches() throws SQLException {
    deleteRows(OwnerRows.SENT);
  }

  /**
   * Forgets the former cluster. Its remaining batches stay until they expire, under names that no
   * broker has.
   *
   * @param prefix begins these names
   */
  void clear(String prefix) throws SQLException {
    String formerOrigin = beginMove();
    moveRows(RowStates.NEW, "like", RowStates.ASSIGNED + "%");
    lease.setSoleBroker(null);
    for (String broker : brokersWithBatches()) {
      if (!isSetAside(broker)) {
        renameBatches(broker, prefix + JournalKeys.hash(formerOrigin, broker));
      }
    }
    for (String rows : ROW_PREFIXES) {
      deleteRows(rows);
    }
  }

  /** Whether a name is that of a former cluster's batches. */
  static boolean isSetAside(String broker) {
    return broker.startsWith(COPIED_BATCHES) || broker.startsWith(OwnerRows.TEST_BATCHES);
  }

  private void renameBatches(String from, String to) throws SQLException {
    List<@Nullable Object> values = new ArrayList<>(List.of(to, from));
    connection.update(
        "update "
            + table.sentTableName()
            + " set broker = ? where broker = ? and "
            + lease.heldCondition(values),
        values);
  }

  private void deleteRows(String prefix) throws SQLException {
    connection.update(
        "delete from " + table.relayTableName() + " where name like ?", List.of(prefix + "%"));
    lease.load();
  }

  private void moveRows(String to, String operator, String from) throws SQLException {
    List<@Nullable Object> values = new ArrayList<>(List.of(to, from));
    connection.updateRows(
        "update "
            + table.name()
            + " set state = ? where state "
            + operator
            + " ? and "
            + lease.heldCondition(values),
        values);
  }
}
