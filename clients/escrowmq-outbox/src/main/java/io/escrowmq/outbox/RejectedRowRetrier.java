package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.outbox.RowStore.Filter;
import io.escrowmq.tables.internal.OwnerRows;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resends the rows that were rejected for a missing topic or permission, as an operator would. The
 * brokers are asked first, so no row is written while the cause remains.
 */
final class RejectedRowRetrier {
  private static final Logger log = LoggerFactory.getLogger(RejectedRowRetrier.class);
  private static final long MIN_INTERVAL_MS = 5_000;
  private static final long MAX_INTERVAL_MS = 60_000;

  private final OutboxBrokers brokers;
  private final OutboxAdmin admin;
  private final RelayContext context;
  private Future<?> running = CompletableFuture.completedFuture(true);
  private volatile long intervalMs = MIN_INTERVAL_MS;
  private long startedAtMs = -MIN_INTERVAL_MS;

  RejectedRowRetrier(OutboxBrokers brokers, OutboxAdmin admin, RelayContext context) {
    this.brokers = brokers;
    this.admin = admin;
    this.context = context;
  }

  /**
   * Leaves the rows that a release before 1.1.0 has rejected to an operator. Those releases never
   * retried a row, so the application may have given up on the message long ago. Call before the
   * table's cluster is recorded: only those releases have used a broker without that record.
   */
  static void exemptEarlierRows(RelayLease lease, RowStore store, RelayContext context)
      throws SQLException {
    if (lease.hasRow(OwnerRows.POSITIONS) || lease.namesAfter(RowStates.ASSIGNED).isEmpty()) {
      return;
    }
    int rows = store.leaveRejectedToOperator();
    if (rows > 0) {
      log.warn(
          "outbox {}: {} messages that an earlier release has rejected are not retried; resend or discard them",
          context.name(),
          rows);
    }
  }

  void retryIfDue() {
    if (running.isDone() && context.nowMs() - startedAtMs >= intervalMs) {
      startedAtMs = context.nowMs();
      running = retry();
    }
  }

  /** Completes with the number of resent rows, and never fails. Thread-safe. */
  CompletableFuture<Integer> retry() {
    return context
        .call(() -> admin.withStore(RowStore::retriableTopics))
        .thenCompose(brokers::acceptedTopics)
        .thenCompose(topics -> context.call(() -> resend(topics)))
        .exceptionally(failure -> {
          log.debug("outbox {}: the check of rejected rows has failed", context.name(), failure);
          return 0;
        });
  }

  private int resend(List<String> topics) throws SQLException {
    // The relay may meanwhile reject a selected row for a restore.
    int rows =
        topics.isEmpty()
            ? 0
            : admin.resolveAll(Filter.retriable(topics), Filter.RETRIABLE, RowStates.RESEND);
    if (rows > 0) {
      log.info("outbox {}: resending {} rejected messages to {}", context.name(), rows, topics);
    }
    // A resend can fail again, as for a saga without the permission for a step. The search reads
    // all rejected rows, so each of them adds a millisecond.
    long baseMs = rows > 0 ? 2 * intervalMs : MIN_INTERVAL_MS;
    intervalMs = Math.min(MAX_INTERVAL_MS, baseMs + admin.count().rejectedRows());
    return rows;
  }
}
