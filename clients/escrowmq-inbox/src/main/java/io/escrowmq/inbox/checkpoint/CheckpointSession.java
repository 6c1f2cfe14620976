package io.escrowmq.inbox.checkpoint;

import io.escrowmq.inbox.checkpoint.CheckpointTable.Address;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The time in which a consumer may rely on the messages and offsets that it has fetched from one
 * broker. A session ends when the database goes back in time. Thread-safe.
 */
public final class CheckpointSession {

  /**
   * A transaction checks the database only if its connection is new or was unused for this long,
   * because a restore or failover ends or stalls all connections. Checkpoints check every
   * transaction regardless.
   */
  private static final long RECHECK_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A tenant that is slow to fail is left out for this many times as long. */
  private static final int FAILURE_BACKOFF_FACTOR = 4;

  /** The result of the last checkpoint, in ascending order of precedence among tenants. */
  public enum State {
    /** The consumer may read, and report progress. */
    OPEN,
    /** The broker has not accepted the checkpoint yet. */
    WAITING,
    /**
     * The database has gone back in time or is of another cluster, or the group has returned. Ends
     * the session.
     */
    REWOUND,
    /** An operator has started a rebuild of the group. Ends the session. */
    REBUILD,
    /** The database is a copy whose original is in use. Ends the session. */
    COPY
  }

  private record Tenant(
      TenantCheckpointer checkpointer, ExpectedRows expected, Map<Connection, Long> checkedNanos) {}

  private record Failure(SQLException cause, long retryNanos) {}

  private final Supplier<Map<String, TenantCheckpointer>> listedTenants;
  private final Supplier<TableOwner> cluster;
  private final TableSchema schema;
  private final LongSupplier nanos;
  private final AtomicLong stamps = new AtomicLong();
  private final Map<String, Tenant> tenants = new ConcurrentSkipListMap<>();
  private final Map<String, Failure> failures = new ConcurrentSkipListMap<>();
  private volatile State state = State.WAITING;

  CheckpointSession(
      Supplier<Map<String, TenantCheckpointer>> listedTenants,
      Supplier<TableOwner> cluster,
      TableSchema schema,
      LongSupplier nanos) {
    this.listedTenants = listedTenants;
    this.cluster = cluster;
    this.schema = schema;
    this.nanos = nanos;
  }

  public State state() {
    return state;
  }

  public boolean isValid() {
    return state.compareTo(State.REWOUND) < 0;
  }

  /** Describes the first tenant that has no checkpoints because its database fails. */
  public Optional<String> failedTenant() {
    return failures.entrySet().stream()
        .findFirst()
        .map(it -> "tenant " + it.getKey() + ": " + it.getValue().cause().getMessage());
  }

  /**
   * Compares the database with the broker, and writes a checkpoint if one is needed. Call at least
   * once a second. Blocks.
   *
   * @return whether the consumer may start to read a queue whose offset it fetched before the call,
   *     and may report the messages that it finished before the call
   */
  public synchronized boolean checkpoint() throws SQLException {
    if (!isValid()) {
      return false;
    }
    long stamp = stamps.get();
    Map<String, TenantCheckpointer> listed = listedTenants.get();
    tenants.keySet().retainAll(listed.keySet());
    failures.keySet().retainAll(listed.keySet());
    listed.forEach((name, it) ->
        tenants.computeIfAbsent(
            name,
            same ->
                new Tenant(
                    it,
                    new ExpectedRows(stamps),
                    Collections.synchronizedMap(new WeakHashMap<>()))));
    TableOwner own = cluster.get();
    List<State> results = new ArrayList<>();
    for (Map.Entry<String, Tenant> tenant : tenants.entrySet()) {
      checkpoint(tenant.getKey(), tenant.getValue(), stamp, own).ifPresent(results::add);
    }
    state = results.isEmpty() ? State.WAITING : Collections.max(results);
    return state == State.OPEN;
  }

  /** Returns empty for a failing tenant on which no progress depends. */
  private Optional<State> checkpoint(String name, Tenant tenant, long stamp, TableOwner own)
      throws SQLException {
    long startNanos = nanos.getAsLong();
    Failure failure = failures.get(name);
    if (failure == null || startNanos - failure.retryNanos() >= 0) {
      try {
        State result = tenant.checkpointer().checkpoint(tenant.expected(), stamp, own);
        failures.remove(name);
        return Optional.of(result);
      } catch (SQLException e) {
        if (name.isEmpty() && tenants.size() == 1) {
          throw e;
        }
        long nowNanos = nanos.getAsLong();
        failures.put(
            name, new Failure(e, nowNanos + FAILURE_BACKOFF_FACTOR * (nowNanos - startNanos)));
      }
    }
    return tenant.expected().keysUntil(stamp).isEmpty()
        ? Optional.empty()
        : Optional.of(State.WAITING);
  }

  /**
   * Registers a transaction before its first statement.
   *
   * @throws CheckpointPendingException if the transaction must not run
   */
  public Transaction begin(Connection connection) throws SQLException {
    long stamp = stamps.get();
    Tenant tenant = tenantOf(connection);
    if (!isValid() || !tenant.expected().admitsTransactions()) {
      throw new CheckpointPendingException("the broker has not accepted the database's last one");
    }
    return new Transaction(tenant, stamp);
  }

  private Tenant tenantOf(Connection connection) throws SQLException {
    Tenant only = tenants.get("");
    if (only != null && tenants.size() == 1) {
      return only;
    }
    Address address = Address.of(connection, schema);
    List<Tenant> located =
        tenants.values().stream()
            .filter(it -> it.checkpointer().address().location().equals(address.location()))
            .toList();
    // A tenant that has not been reached may have the same location on another server.
    boolean unique =
        failures.isEmpty()
            && located.stream().map(it -> it.checkpointer().address()).distinct().count() == 1;
    return located.stream()
        .filter(it -> unique || it.checkpointer().address().equals(address))
        .findFirst()
        .orElseThrow(() ->
            new CheckpointPendingException(
                "no known tenant has the tables in "
                    + address.location()
                    + ": list the tenant in the EscrowTenants bean, with the URL and user of its transactions"));
  }

  /** One transaction of the consumer. */
  public final class Transaction {
    private final Tenant tenant;
    private final long stamp;

    private Transaction(Tenant tenant, long stamp) {
      this.tenant = tenant;
      this.stamp = stamp;
    }

    /** Returns the tenant's name; empty without tenants. */
    public String tenant() {
      return tenant.checkpointer().table().tenant();
    }

    /**
     * Keeps the transaction from overtaking messages that the database has lost. Call after the
     * work, because an earlier query would fix the work's snapshot on MySQL.
     *
     * @throws CheckpointPendingException if the transaction must roll back
     */
    public void verify(Connection connection) throws SQLException {
      Connection physical = connection.unwrap(Connection.class);
      Long last = tenant.checkedNanos().remove(physical);
      long nowNanos = nanos.getAsLong();
      require((last != null && nowNanos - last < RECHECK_AFTER_NANOS) || isIntact(connection));
      tenant.checkedNanos().put(physical, nowNanos);
    }

    /**
     * Like {@link #verify}, after a rollback: the work may have failed for lack of the lost
     * messages.
     */
    public void verifyAfterFailure() throws SQLException {
      require(tenant.checkpointer().query(this::isIntact));
    }

    private boolean isIntact(Connection connection) throws SQLException {
      return tenant.expected().areVisible(tenant.checkpointer().table(), connection, stamp);
    }

    private void require(boolean intact) {
      if (!intact || !isValid()) {
        throw new CheckpointPendingException("the database lacks earlier transactions");
      }
    }

    /** Records the commit, with the keys of all messages, including duplicates. */
    public void committed(List<String> keys) {
      tenant.expected().add(keys);
    }
  }
}
