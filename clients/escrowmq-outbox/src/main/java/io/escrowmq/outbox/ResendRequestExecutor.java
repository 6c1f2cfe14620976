package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers.Resend;
import io.escrowmq.outbox.RowStore.Filter;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the resends that operators request at the brokers, one at a time and without delaying
 * the reports. A broker repeats a skipped or failed request. Thread-safe.
 */
final class ResendRequestExecutor {

  private static final Logger log = LoggerFactory.getLogger(ResendRequestExecutor.class);

  private final OutboxAdmin admin;
  private final RelayContext context;
  private final Map<String, Long> executedByBroker = new ConcurrentHashMap<>();
  private Future<?> running = CompletableFuture.completedFuture(true);

  ResendRequestExecutor(OutboxAdmin admin, RelayContext context) {
    this.admin = admin;
    this.context = context;
  }

  /** Returns the id of a broker's last executed request, or 0. */
  long executedId(String broker) {
    return executedByBroker.getOrDefault(broker, 0L);
  }

  synchronized void execute(String broker, Resend request) {
    if (!running.isDone() || request.id() == executedId(broker)) {
      return;
    }
    running =
        context
            .call(() -> resend(request.messageIds()))
            .whenComplete((rows, failure) -> {
              if (failure == null) {
                executedByBroker.put(broker, request.id());
                log.info(
                    "outbox {}: an operator resends {} rejected messages", context.name(), rows);
              } else {
                log.warn(
                    "outbox {}: an operator's resend has failed, and is repeated: {}",
                    context.name(),
                    RelayContext.describe(failure));
              }
            });
  }

  private int resend(List<String> ids) throws SQLException {
    if (ids.isEmpty()) {
      return admin.resolveAll(Filter.ALL, RowStates.RESEND);
    }
    int rows = 0;
    for (int from = 0; from < ids.size(); from += RowStore.MAX_PAGE_ROWS) {
      List<String> page = ids.subList(from, Math.min(ids.size(), from + RowStore.MAX_PAGE_ROWS));
      rows += admin.resolveAll(Filter.messages(page), RowStates.RESEND);
    }
    return rows;
  }
}
