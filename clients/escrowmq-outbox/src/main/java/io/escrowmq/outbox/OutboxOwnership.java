package io.escrowmq.outbox;

import io.escrowmq.light.internal.StoreIdentity;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.tables.internal.InboxOwnerRow;
import io.escrowmq.tables.internal.OwnerRows;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Applies the rule of {@link TableOwner} to a relay: before it takes the lease, and at each claim.
 * The relay's thread calls all methods except those that take a location, which senders call.
 */
final class OutboxOwnership {
  private static final Logger log = LoggerFactory.getLogger(OutboxOwnership.class);

  /** The attribute with the user whose claim a broker has last accepted. */
  private static final String USER = "user";

  /**
   * The waits of sends for the first read of the owner, a broker's answer, and a lease's expiry.
   */
  private static final long READ_TIMEOUT_MS = 1_000;

  private static final long LOOKUP_TIMEOUT_MS = 2_000;
  private static final long TAKEOVER_TIMEOUT_MS = 6_000;

  /** One heartbeat can come from an instance of this cluster that is taking the table. */
  private static final int MIN_OWNER_HEARTBEATS = 2;

  private final OutboxBrokers brokers;
  private final RelayConnection connection;
  private final OutboxTable table;
  private final RelayLease lease;
  private final RelayContext context;
  private final BrokerBindings bindings;
  private final KeepSentPolicy keepSent;
  private final TableOwner self;
  private final long startedAtMs;
  private Comparison comparison = new Comparison(TableOwner.NONE);
  private volatile @Nullable String location;
  private volatile @Nullable String refusal;
  private volatile long decideByMs = READ_TIMEOUT_MS;
  private volatile Takeover takeover = Takeover.NONE;

  /** Cached test contexts have a server each, so their table follows the context that sends. */
  private enum Takeover {
    NONE,
    POSSIBLE,
    REQUESTED,
    RUNNING
  }

  /** The effect of a new owner on the rows of brokers. */
  enum Change {
    NONE,
    /** The rows were deleted. */
    CLEARED,
    /** A {@link KeptBatchTransfer} must follow, to a cluster at the former one's address. */
    REPLACED_WITH_BATCHES,
    /** A {@link KeptBatchTransfer} must follow. */
    MOVED_WITH_BATCHES
  }

  /** The facts that this relay has learned since the table's owner has last changed. */
  private final class Comparison {
    final TableOwner recorded;
    long sinceMs;
    long firstHeartbeat;
    long heartbeat;
    @Nullable CompletableFuture<String> lookup;
    @Nullable String cluster;
    @Nullable String problem;
    boolean wasOwn;
    boolean sawOwner;

    Comparison(TableOwner recorded) {
      this.recorded = recorded;
    }

    void setCluster(String id) {
      if (!id.equals(cluster)) {
        // Earlier heartbeats may be this relay's own.
        sinceMs = context.nowMs();
        heartbeat = Math.max(lease.heartbeat(), lease.observedHeartbeat());
      }
      cluster = id;
      lookup = null;
      wasOwn |= id.equals(recorded.cluster());
    }
  }

  /** A broker's answer to a claim, with its store and the names of all brokers. */
  record Claim(
      OutboxBrokers.Position position, Optional<StoreIdentity> store, List<String> listed) {}

  OutboxOwnership(
      OutboxBrokers brokers,
      RelayConnection connection,
      OutboxTable table,
      RelayLease lease,
      BrokerBindings bindings,
      KeepSentPolicy keepSent,
      RelayContext context) {
    this.brokers = brokers;
    this.connection = connection;
    this.table = table;
    this.lease = lease;
    this.context = context;
    this.bindings = bindings;
    this.keepSent = keepSent;
    this.self = TableOwner.reachedAt(brokers.login().nameServers());
    this.startedAtMs = context.wallClockMs();
  }

  /** Makes the table's sends depend on this relay's decisions, until the result is run. */
  Runnable guardSends() {
    table.guard().attach(this, brokers.login().user());
    return () -> table.guard().detach(this);
  }

  /**
   * Returns whether this relay may take the lease, which has just been read. The owner's address
   * admits sends, but not the relay, whose first epoch would record another cluster's broker.
   */
  boolean admits() throws SQLException {
    readOwner();
    lookUp();
    String cluster = comparison.cluster;
    boolean admitted =
        cluster == null ? !self.needsIdFor(comparison.recorded) : decide(self.withCluster(cluster));
    boolean awaitsId = cluster == null && !comparison.recorded.cluster().isEmpty();
    if (admitted) {
      refusal = null;
      comparison.problem = awaitsId ? comparison.problem : null;
    } else if (location == null) {
      location = connection.inspect(table::location);
    }
    table.guard().update(this, admitted && takeover != Takeover.RUNNING, lease.attribute(USER));
    return admitted && !awaitsId;
  }

  private void readOwner() {
    TableOwner recorded = TableOwner.parse(lease.attribute(OwnerRows.OWNER));
    if (!recorded.equals(comparison.recorded)) {
      boolean own = recorded.cluster().equals(comparison.cluster);
      comparison = new Comparison(recorded);
      comparison.firstHeartbeat = lease.observedHeartbeat();
      refusal = null;
      if (own) {
        comparison.setCluster(recorded.cluster());
      } else {
        decideByMs = context.nowMs() + LOOKUP_TIMEOUT_MS;
      }
    }
  }

  private void lookUp() {
    String owner = comparison.recorded.cluster();
    if (owner.isEmpty() || owner.equals(comparison.cluster)) {
      return;
    }
    if (comparison.lookup == null) {
      comparison.lookup = context.signalling(brokers.clusterId());
    }
    if (comparison.lookup.isDone()) {
      try {
        comparison.setCluster(comparison.lookup.join());
      } catch (CompletionException e) {
        comparison.lookup = null;
        comparison.problem = RelayContext.describe(e);
      }
    }
  }

  /** Whether {@link #admits} has news that should not wait for the next poll. */
  boolean isDue() {
    CompletableFuture<String> lookup = comparison.lookup;
    return comparison.cluster == null
        && lookup != null
        && lookup.isDone()
        && !lookup.isCompletedExceptionally();
  }

  private boolean decide(TableOwner own) throws SQLException {
    TableOwner recorded = comparison.recorded;
    return switch (own.judge(recorded)) {
      case OWN -> true;
      case UNKNOWN -> {
        comparison.problem = own.refusal("outbox", recorded);
        yield false;
      }
      case REPLACED ->
          own.isTest() && recorded.isTest()
              ? takeFromTest(own)
              : comparison.wasOwn || hasOwnerStopped(own);
      case ABANDONED -> takeIfIdle(own);
      case FOREIGN -> followsApplication(own) ? takeIfIdle(own) : refuse(own);
    };
  }

  private boolean takeIfIdle(TableOwner own) throws SQLException {
    // Rows since this process's start count too if they may be meant for a cluster of the other
    // kind, or the owner has run since then.
    boolean sameKind = own.isTest() || own.isDisposable() == comparison.recorded.isDisposable();
    boolean ownerHasRun =
        lease.observedHeartbeat() - comparison.firstHeartbeat >= MIN_OWNER_HEARTBEATS;
    return !comparison.sawOwner
            && !hasRowsBefore(sameKind && !ownerHasRun ? startedAtMs : Long.MAX_VALUE)
        ? hasOwnerStopped(own)
        : refuse(own);
  }

  /** Recovery settings bind a database to its cluster, which has the other half of the records. */
  private boolean followsApplication(TableOwner own) throws SQLException {
    return !comparison.sawOwner
        && brokers.isInApplication()
        && own.mayBeFollowedFrom(comparison.recorded)
        && !keepSent.isInUse()
        && !connection.inspect(it -> InboxOwnerRow.isClaimed(table.schema(), it));
  }

  /** A process that has seen the owner never takes the table, as during the owner's deployment. */
  private boolean hasOwnerStopped(TableOwner own) {
    if (comparison.sawOwner
        || lease.observedHeartbeat() - comparison.heartbeat >= MIN_OWNER_HEARTBEATS) {
      return refuse(own);
    }
    decideByMs = comparison.sinceMs + TAKEOVER_TIMEOUT_MS;
    return context.nowMs() - comparison.sinceMs > RelayLease.TIMEOUT_MS;
  }

  private boolean hasRowsBefore(long timeMs) throws SQLException {
    String sql =
        "select count(*) from "
            + connection.dialect().committed(table.name())
            + " where created_at_ms < ?";
    return connection.query(sql, List.of(timeMs), row -> row.getLong(1)).get(0) > 0;
  }

  private boolean refuse(TableOwner own) {
    comparison.sawOwner = true;
    comparison.problem = own.refusal("outbox", comparison.recorded);
    refusal = comparison.problem;
    return false;
  }

  private boolean takeFromTest(TableOwner own) throws SQLException {
    if (lease.isFree()) {
      return true;
    }
    if (takeover == Takeover.REQUESTED) {
      lease.setAttribute(OwnerRows.OWNER, own.text());
      lease.revoke();
      takeover = Takeover.RUNNING;
    } else if (takeover != Takeover.POSSIBLE) {
      takeover = Takeover.POSSIBLE;
    }
    return false;
  }

  /** Records this relay's cluster as the owner, unless kept batches must be offered to it first. */
  Change onAcquired() throws SQLException {
    RejectedRowRetrier.exemptEarlierRows(lease, new RowStore(connection, table), context);
    comparison.heartbeat = lease.heartbeat();
    TableOwner own = self.withCluster(Objects.toString(comparison.cluster, ""));
    String former = bindings.cluster();
    Change change = Change.NONE;
    if (!own.cluster().isEmpty() && !former.isEmpty() && !former.equals(own.cluster())) {
      boolean disposable = new TableOwner(former, "").isDisposable();
      log.atLevel(disposable ? Level.INFO : Level.WARN)
          .log(
              "outbox {}: the table passes from the {}cluster {} to the cluster {}",
              context.name(),
              disposable ? "disposable " : "",
              former,
              own.cluster());
      // A test must neither receive the messages of other runs nor pass on its own.
      change = changeCluster(own, disposable || own.isTest() || comparison.recorded.isTest());
    } else if (!own.cluster().isEmpty()) {
      record(own);
    }
    takeover = Takeover.NONE;
    table.guard().update(this, true, lease.attribute(USER));
    return change;
  }

  private Change changeCluster(TableOwner own, boolean startsEmpty) throws SQLException {
    boolean sameAddress = !startsEmpty && own.hasAddressOf(comparison.recorded);
    if (!startsEmpty && !bindings.brokersWithBatches().isEmpty()) {
      // As after an operator's move, so that any relay of this cluster continues the transfer.
      bindings.hideCluster();
      lease.setAttribute(OwnerRows.OWNER, new TableOwner(own.cluster(), "").text());
      readOwner();
      return sameAddress ? Change.REPLACED_WITH_BATCHES : Change.MOVED_WITH_BATCHES;
    }
    if (!sameAddress) {
      bindings.clear(OwnerRows.TEST_BATCHES);
    }
    record(own);
    return sameAddress ? Change.NONE : Change.CLEARED;
  }

  /** Records that the rows of brokers refer to the owner's cluster, after a transfer. */
  void recordCluster() throws SQLException {
    record(self.withCluster(comparison.recorded.cluster()));
  }

  private void record(TableOwner own) throws SQLException {
    lease.setAttribute(OwnerRows.OWNER, own.replacing(comparison.recorded).text());
    lease.setAttribute(OwnerRows.POSITIONS, own.cluster());
    readOwner();
  }

  CompletableFuture<Claim> claim(String broker, OutboxBrokers.Lease claimed) {
    return brokers
        .claim(broker, claimed)
        .thenCompose(position ->
            brokers
                .store(broker)
                .thenCombine(
                    brokers.brokers(), (store, listed) -> new Claim(position, store, listed)));
  }

  /**
   * Returns false if the epoch must end, because the broker is of another cluster or was renamed.
   */
  boolean onClaimed(String broker, Claim claim) throws SQLException {
    if (!isOfOwner(claim)) {
      return false;
    }
    if (claim.store().isPresent()) {
      StoreIdentity store = claim.store().get();
      record(self.withCluster(store.clusterId()));
      if (!bindings.bind(broker, store.shardId(), claim.listed())) {
        return false;
      }
    }
    lease.setAttribute(USER, brokers.login().user());
    table.guard().update(this, true, lease.attribute(USER));
    return true;
  }

  /** Returns false if the broker that has answered is of another cluster than the table. */
  boolean isOfOwner(Claim claim) {
    if (claim.store().isEmpty()) {
      return true;
    }
    String cluster = claim.store().get().clusterId();
    readOwner();
    comparison.setCluster(cluster);
    return List.of("", cluster).contains(comparison.recorded.cluster());
  }

  /** Returns the reason why {@link #admits} has returned false, if an operator should know it. */
  @Nullable String problem() {
    return comparison.problem;
  }

  /** Returns how long a send into the table at a location may wait for this relay's decision. */
  long remainingWaitMs(String target) {
    if (takeover == Takeover.POSSIBLE && target.equals(location)) {
      decideByMs = context.nowMs() + TAKEOVER_TIMEOUT_MS;
      takeover = Takeover.REQUESTED;
    }
    return location == null || (target.equals(location) && refusal == null)
        ? Math.max(0, decideByMs - context.nowMs())
        : 0;
  }

  Optional<String> refusal(String target) {
    return target.equals(location) ? Optional.ofNullable(refusal) : Optional.empty();
  }
}
