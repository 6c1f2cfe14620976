package io.escrowmq.server.rest.outboxes;

import io.escrowmq.server.overview.OutboxInspection;
import io.escrowmq.server.overview.OutboxProblem;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus;
import java.time.Instant;
import java.util.List;

/**
 * An outbox table, as its relay last reported it.
 *
 * @param source the table's id
 * @param description names the application and the table
 * @param holder the application instance that runs the relay
 * @param epoch the epoch of the relay's lease
 * @param user the relay's user; empty without authentication
 * @param waitingRows the committed rows that are neither sent nor rejected
 * @param oldestAgeMs the age of the oldest waiting row at the time of the report
 * @param rejectedRows the rows that stay in the table until the application resends or discards
 *     them
 * @param error the reason why rows are not being sent; empty if there is none
 * @param keepSentMs the time for which the relay keeps sent messages; 0 if it keeps none, or has
 *     not reported since the broker's start
 * @param problems any of {@code OUTBOX_SILENT}, {@code OUTBOX_BEHIND}, {@code OUTBOX_REJECTED} and
 *     {@code OUTBOX_NOT_KEEPING}
 */
record OutboxView(
    String source,
    String description,
    String holder,
    long epoch,
    String user,
    long waitingRows,
    long oldestAgeMs,
    long rejectedRows,
    String error,
    Instant reportedAt,
    long keepSentMs,
    List<String> problems) {

  static OutboxView of(OutboxStatus status) {
    OutboxLease lease = status.lease();
    OutboxReport report = status.report();
    return new OutboxView(
        lease.source(),
        report.description(),
        lease.holder(),
        lease.epoch(),
        lease.user(),
        report.waitingRows(),
        report.oldestAgeMs(),
        report.rejectedRows(),
        report.error(),
        Instant.ofEpochMilli(status.reportedAtMs()),
        status.keeping().timeMs(),
        OutboxInspection.problemsOf(status).keySet().stream().map(OutboxProblem::name).toList());
  }
}
