package io.escrowmq.server.outbox;

import io.escrowmq.outbox.OutboxStatus;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Derives from a relay's statuses how long its table has been stalled. Thread-safe. */
final class StallTracker {
  /** A working relay sends a row within this time, unless the table has a backlog. */
  private static final long MAX_NORMAL_AGE_MS = 3_000;

  private final TimeSource time;
  private @Nullable String cause;
  private long sinceMs;
  private long sendableRows;

  StallTracker(TimeSource time) {
    this.time = time;
  }

  /**
   * A relay that the brokers refuse passes the lease to the next server, and then reports no
   * problem. A stall therefore ends only when rows leave the table.
   */
  synchronized void onStatus(OutboxStatus status) {
    String problem = status.problem();
    long rows = status.waitingRows() - status.blockedRows();
    if (problem != null) {
      onFailure(problem);
    } else if (rows == 0
        || rows < sendableRows
        || status.oldestAge().toMillis() < MAX_NORMAL_AGE_MS) {
      cause = null;
    }
    sendableRows = rows;
  }

  synchronized void onFailure(String problem) {
    if (cause == null) {
      sinceMs = time.steadyMs();
    }
    cause = problem;
  }

  synchronized Optional<TableStall> stall() {
    return Optional.ofNullable(cause).map(it -> new TableStall(it, time.steadyMs() - sinceMs));
  }
}
