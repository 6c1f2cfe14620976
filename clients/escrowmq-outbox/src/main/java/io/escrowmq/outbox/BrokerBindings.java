package io.escrowmq.outbox;

import io.escrowmq.tables.internal.OwnerRows;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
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

  /** Forgets the former cluster, whose kept batches the new cluster would otherwise receive. */
  void clear() throws SQLException {
    moveRows(RowStates.NEW, "like", RowStates.ASSIGNED + "%");
    lease.setSoleBroker(null);
    if (table.keepSentMs() > 0) {
      connection.update("delete from " + table.sentTableName(), List.of());
    }
    for (String prefix : ROW_PREFIXES) {
      connection.update(
          "delete from " + table.relayTableName() + " where name like ?", List.of(prefix + "%"));
    }
    lease.renewOrigin();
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
