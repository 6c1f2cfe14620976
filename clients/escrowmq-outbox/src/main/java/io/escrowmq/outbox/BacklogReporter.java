package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Report;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the number and age of waiting rows to the brokers, on another thread. */
final class BacklogReporter {
  private static final Logger log = LoggerFactory.getLogger(BacklogReporter.class);
  private static final long INTERVAL_MS = 5_000;

  private final OutboxBrokers brokers;
  private final OutboxAdmin admin;
  private final RelayContext context;
  private Future<?> running = CompletableFuture.completedFuture(true);
  private long nextReportMs;

  BacklogReporter(OutboxBrokers brokers, OutboxAdmin admin, RelayContext context) {
    this.brokers = brokers;
    this.admin = admin;
    this.context = context;
  }

  void reportIfDue(RowDispatcher dispatcher, String problem, boolean failed) {
    if (context.nowMs() < nextReportMs || !running.isDone()) {
      return;
    }
    Map<String, Lease> leases = new TreeMap<>();
    dispatcher
        .sessions()
        .forEach(session ->
            session.claimedLease(failed).ifPresent(lease -> leases.put(session.broker(), lease)));
    if (!leases.isEmpty()) {
      nextReportMs = context.nowMs() + INTERVAL_MS;
      boolean backlog = dispatcher.hasBacklog() || !problem.isEmpty();
      running =
          context
              .call(() -> backlog ? admin.count() : OutboxAdmin.Counts.NONE)
              .thenCompose(counts -> report(leases, counts, problem))
              .whenComplete((done, failure) -> {
                if (failure != null) {
                  log.debug("outbox {}: a report has failed", context.name(), failure);
                }
              });
    }
  }

  private CompletableFuture<Void> report(
      Map<String, Lease> leases, OutboxAdmin.Counts counts, String problem) {
    Report report =
        new Report(
            context.name(),
            counts.waitingRows(),
            counts.oldestAge().toMillis(),
            counts.rejectedRows(),
            problem);
    return CompletableFuture.allOf(
        leases.entrySet().stream()
            .map(lease -> brokers.report(lease.getKey(), lease.getValue(), report))
            .toArray(CompletableFuture<?>[]::new));
  }
}
