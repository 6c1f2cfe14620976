package io.escrowmq.inbox.checkpoint;

import io.escrowmq.inbox.checkpoint.CheckpointBroker.Action;
import io.escrowmq.inbox.checkpoint.CheckpointBroker.Checkpoint;
import io.escrowmq.inbox.checkpoint.CheckpointBroker.Request;
import io.escrowmq.inbox.checkpoint.CheckpointBroker.Response;
import io.escrowmq.inbox.checkpoint.CheckpointBroker.Status;
import io.escrowmq.inbox.checkpoint.CheckpointSession.State;
import io.escrowmq.inbox.checkpoint.CheckpointTable.Address;
import io.escrowmq.inbox.checkpoint.CheckpointTable.Row;
import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Writes the checkpoints of one tenant, and presents them to the broker. Thread-safe; blocks. */
final class TenantCheckpointer {

  private static final int MAX_ROUNDS = 8;
  private static final long NO_EPOCH = -1;

  /** An idle group's checkpoint is rewritten, because its time and offsets bound a later replay. */
  private static final long REFRESH_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final CheckpointTable table;
  private final DataSource source;
  private final CheckpointBroker broker;
  private final String member;
  private final LongSupplier nanos;
  private final InboxOwnership ownership;
  private volatile Address address = new Address("", "");

  /** The checkpoint that the broker has reported as outdated. */
  private @Nullable Checkpoint behind;

  /** The epoch in which transactions were lost, although no checkpoint was. */
  private long lossEpoch = NO_EPOCH;

  private long refreshNanos;

  TenantCheckpointer(
      CheckpointTable table,
      DataSource source,
      CheckpointBroker broker,
      String member,
      LongSupplier nanos) {
    this.table = table;
    this.source = source;
    this.broker = broker;
    this.member = member;
    this.nanos = nanos;
    this.ownership = new InboxOwnership(table.database().schema(), nanos);
    this.refreshNanos = nanos.getAsLong();
  }

  CheckpointTable table() {
    return table;
  }

  Address address() {
    return address;
  }

  <T> T query(PooledConnections.Action<T> action) throws SQLException {
    return PooledConnections.withAutoCommit(source, action);
  }

  /**
   * Covers the transactions up to a stamp. Any instance's checkpoint covers them if it was written
   * after this call began, the database still has their rows afterwards, and the broker accepts it.
   *
   * @throws SQLNonTransientException if the inbox belongs to another cluster
   */
  synchronized State checkpoint(ExpectedRows expected, long stamp, TableOwner cluster)
      throws SQLException {
    if (expected.checkpoint().isEmpty() || isRefreshDue()) {
      address = query(connection -> Address.of(connection, table.database().schema()));
    }
    InboxOwnership.Decision decision = query(connection -> ownership.decide(connection, cluster));
    if (decision.admitted()) {
      return exchange(expected, stamp);
    }
    if (expected.checkpoint().isPresent()) {
      return State.REWOUND;
    }
    if (decision.refusal().isPresent()) {
      throw new SQLNonTransientException(decision.refusal().get());
    }
    return State.WAITING;
  }

  private State exchange(ExpectedRows expected, long stamp) throws SQLException {
    List<String> keys = expected.keysUntil(stamp);
    Row row = read();
    long firstSequence = row.checkpoint().sequence();
    for (int round = 0; round < MAX_ROUNDS; round++) {
      boolean written = row.checkpoint().sequence() > firstSequence;
      if (hasGoneBack(expected, row.checkpoint(), written ? keys : List.of())) {
        return State.REWOUND;
      }
      Response response = present(row, actionFor(row.checkpoint(), written, keys));
      Optional<State> result = handle(response, expected, row, written, keys);
      if (result.isPresent()) {
        if (result.get() == State.OPEN) {
          expected.cover(stamp, row.checkpoint());
        }
        return result.get();
      }
      row = read();
    }
    return State.WAITING;
  }

  private Row read() throws SQLException {
    return query(behind == null ? table::read : table::readPrimary);
  }

  private boolean hasGoneBack(ExpectedRows expected, Checkpoint stored, List<String> keys)
      throws SQLException {
    if (expected
        .checkpoint()
        .filter(it -> !stored.isAtOrAfter(it) || stored.equals(behind))
        .isPresent()) {
      return true;
    }
    if (keys.isEmpty() || query(connection -> table.hasProcessed(connection, keys))) {
      return false;
    }
    lossEpoch = stored.epoch();
    return true;
  }

  private Action actionFor(Checkpoint stored, boolean written, List<String> keys) {
    if (stored.equals(behind)) {
      return Action.RETURN;
    }
    if (stored.epoch() == lossEpoch) {
      return Action.REPORT_LOSS;
    }
    return !written && (!keys.isEmpty() || isRefreshDue()) ? Action.WRITE : Action.POLL;
  }

  private boolean isRefreshDue() {
    return nanos.getAsLong() - refreshNanos >= 0;
  }

  private Response present(Row row, Action action) throws SQLException {
    boolean returning = action == Action.RETURN;
    return broker.exchange(
        new Request(
            table.tenant(),
            address.location(),
            member,
            action,
            row.checkpoint(),
            returning && query(connection -> table.isMissing(connection, row.messageKey())),
            returning && row.checkpoint().equals(Checkpoint.NONE)
                ? query(table::lastProcessedMs)
                : 0));
  }

  /** Returns empty if the row must be read and presented again. */
  private Optional<State> handle(
      Response response, ExpectedRows expected, Row row, boolean written, List<String> keys)
      throws SQLException {
    if (response.status() == Status.BEHIND) {
      behind = row.checkpoint();
      return Optional.empty();
    }
    if (response.status() != Status.ACCEPTED) {
      return Optional.of(stateOf(response.status()));
    }
    behind = null;
    lossEpoch = NO_EPOCH;
    if (expected.checkpoint().filter(it -> it.epoch() != response.epoch()).isPresent()) {
      return Optional.of(State.REWOUND);
    }
    if (response.next().isEmpty() || (written && row.checkpoint().epoch() == response.epoch())) {
      return Optional.of(State.OPEN);
    }
    query(connection -> table.replace(connection, row, response.next().orElseThrow(), keys));
    // The offsets of these messages are committed afterwards, so only the next checkpoint has them.
    refreshNanos =
        nanos.getAsLong() + (keys.isEmpty() ? REFRESH_INTERVAL_NANOS : TimeUnit.SECONDS.toNanos(2));
    return Optional.empty();
  }

  private static State stateOf(Status refusal) {
    return switch (refusal) {
      case COPY -> State.COPY;
      case REBUILD -> State.REBUILD;
      case WAIT, BEHIND, ACCEPTED -> State.WAITING;
    };
  }

  synchronized void leave() throws SQLException {
    present(new Row(Checkpoint.NONE, null), Action.LEAVE);
  }
}
