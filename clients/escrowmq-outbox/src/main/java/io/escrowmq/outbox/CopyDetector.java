package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.tables.internal.DatabaseLogin;
import io.escrowmq.tables.internal.JournalKeys;
import io.escrowmq.tables.internal.OwnerRows;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a copy of a database from sending to the original's brokers. A table on another database
 * server than the recorded one was failed over, restored or copied. It is a copy if a relay keeps
 * reporting for its source while this relay holds the lease. The mark of a copy ends if the {@link
 * SwitchoverDetector} shows soon afterwards that the table has replaced its original.
 *
 * <p>Applies only if sent batches are kept, because earlier releases let a copy send. A disposable
 * cluster accepts copies.
 */
final class CopyDetector {
  private static final String COPY = "copy";

  /** The attribute with the time at which the table was marked as a copy. */
  private static final String REFUSED = "refused";

  /**
   * A table that has run beside its original for longer is not in a switchover. It would otherwise
   * be admitted during any later deployment of an original that sends rarely.
   */
  private static final Duration MAX_SWITCHOVER_TIME = Duration.ofMinutes(15);

  private final OutboxBrokers brokers;
  private final RelayConnection connection;
  private final OutboxTable table;
  private final RelayLease lease;
  private final KeepSentPolicy keepSent;
  private final RelayContext context;
  private final SwitchoverDetector switchovers;

  /** Whether this process has used the recorded server; it then follows every failover. */
  private @Nullable Boolean original;

  private @Nullable CompletableFuture<Set<Optional<Boolean>>> answers;
  private @Nullable Long undecidedSinceMs;

  CopyDetector(
      OutboxBrokers brokers,
      RelayConnection connection,
      OutboxTable table,
      RelayLease lease,
      KeepSentPolicy keepSent,
      SwitchoverDetector switchovers,
      RelayContext context) {
    this.switchovers = switchovers;
    this.brokers = brokers;
    this.connection = connection;
    this.table = table;
    this.lease = lease;
    this.keepSent = keepSent;
    this.context = context;
  }

  boolean isRefused() throws SQLException {
    if (original == null) {
      original = keepSent.nextKeepMs() == 0 || lease.attribute(OwnerRows.DATABASE).equals(server());
    }
    if (original || !lease.attribute(OwnerRows.DATABASE).equals(COPY)) {
      return false;
    }
    original = wasRefusedRecently() && switchovers.hasReplacedOriginal(this::server);
    return !original;
  }

  /** A mark of an earlier release has no time. */
  private boolean wasRefusedRecently() {
    String refusedAtMs = lease.attribute(REFUSED);
    return !refusedAtMs.isEmpty()
        && context.wallClockMs() - Long.parseLong(refusedAtMs) < MAX_SWITCHOVER_TIME.toMillis();
  }

  String refusal() {
    return "this database is a copy of one that sends to the same cluster. Correct the server address. A promoted standby continues by itself if the former relay stops within %s minutes of the first refusal, unless that relay has sent messages since the promotion. To send the copy's messages too, run './mq table move outbox --to %s --url JDBC_URL'"
        .formatted(
            MAX_SWITCHOVER_TIME.toMinutes(),
            TableOwner.parse(lease.attribute(OwnerRows.OWNER)).cluster());
  }

  /** Returns whether the relay may claim its sources. Call once a second, with the lease. */
  boolean confirmOriginal() throws SQLException {
    if (keepSent.keepMs() == 0) {
      return true;
    }
    String server = server();
    if (Boolean.TRUE.equals(original)
        || TableOwner.parse(lease.attribute(OwnerRows.OWNER)).isDisposable()
        || List.of("", server).contains(lease.attribute(OwnerRows.DATABASE))
        || isSourceFree(server)) {
      lease.setAttribute(OwnerRows.DATABASE, server);
      original = true;
      return true;
    }
    return false;
  }

  /** Reports prove nothing while another relay of this database has the lease. */
  void restart() {
    answers = null;
    undecidedSinceMs = null;
  }

  private boolean isSourceFree(String server) throws SQLException {
    if (answers != null && !answers.isDone()) {
      return false;
    }
    Set<Optional<Boolean>> inUse = answers == null ? Set.of() : answers.join();
    if (inUse.contains(Optional.of(true))) {
      lease.setAttribute(REFUSED, Long.toString(context.wallClockMs()));
      lease.setAttribute(OwnerRows.DATABASE, COPY);
      return false;
    }
    if (inUse.equals(Set.of(Optional.of(false)))) {
      return true;
    }
    if (inUse.isEmpty() || undecidedSinceMs == null) {
      undecidedSinceMs = context.nowMs();
    }
    answers = ask(server, context.nowMs() - undecidedSinceMs);
    return false;
  }

  /** Completes with the answers of the brokers that respond. */
  private CompletableFuture<Set<Optional<Boolean>>> ask(String server, long undecidedMs)
      throws SQLException {
    Function<String, Lease> leases = lease.byBroker();
    Set<Optional<Boolean>> found = ConcurrentHashMap.newKeySet();
    return brokers
        .brokers()
        .thenCompose(names ->
            CompletableFuture.allOf(
                names.stream()
                    .map(name ->
                        brokers
                            .isInUse(
                                name,
                                Lease.unclaimed(leases.apply(name).source(), server),
                                undecidedMs)
                            .thenAccept(found::add))
                    .toArray(CompletableFuture<?>[]::new)))
        .handle((done, failure) -> found);
  }

  private String server() throws SQLException {
    return connection.inspect(
        it -> JournalKeys.hash(DatabaseLogin.read(it).instance(), table.container(it)));
  }
}
