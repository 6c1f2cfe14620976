package io.escrowmq.server.overview;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus;
import java.util.EnumMap;
import java.util.Map;

/**
 * Reports the problems of applications' outbox tables, which the broker knows from their relays.
 */
public final class OutboxInspection {

  private static final long MAX_ROW_AGE_MS = 60_000;

  private OutboxInspection() {}

  static void run(BrokerServices broker, BrokerInspection inspection) {
    Map<Finding.Code, Integer> counts = new EnumMap<>(Finding.Code.class);
    for (OutboxStatus status : broker.outboxes().admin().list()) {
      DetailsLink link =
          new DetailsLink(
              "outboxes?open=" + DetailsLink.urlEncode(status.lease().source()), "outbox list");
      problemsOf(status)
          .forEach((code, text) -> {
            if (counts.merge(code, 1, Integer::sum) <= BrokerInspection.MAX_FINDINGS_PER_CODE) {
              Long sinceMs =
                  code == Finding.Code.OUTBOX_SILENT ? (Long) status.reportedAtMs() : null;
              inspection.add(code, null, nameOf(status), sinceMs, text, link);
            }
          });
    }
  }

  /** Returns the description of each problem of an outbox. */
  public static Map<Finding.Code, String> problemsOf(OutboxStatus status) {
    OutboxReport report = status.report();
    String name = nameOf(status);
    Map<Finding.Code, String> problems = new EnumMap<>(Finding.Code.class);
    if (status.silent()) {
      problems.put(
          Finding.Code.OUTBOX_SILENT,
          "The relay of outbox %s has stopped reporting; committed rows wait until the application runs and reaches this broker"
              .formatted(name));
    } else if (report.oldestAgeMs() > MAX_ROW_AGE_MS) {
      problems.put(
          Finding.Code.OUTBOX_BEHIND,
          "The oldest row of outbox %s has waited for %s s%s"
              .formatted(
                  name,
                  report.oldestAgeMs() / 1000,
                  report.error().isEmpty() ? "" : ": " + report.error()));
    }
    if (report.rejectedRows() > 0) {
      problems.put(
          Finding.Code.OUTBOX_REJECTED,
          "Outbox %s has rejected rows (%s), which wait until they are resent or discarded"
              .formatted(name, report.rejectedRows()));
    }
    return problems;
  }

  private static String nameOf(OutboxStatus status) {
    String description = status.report().description();
    return description.isEmpty() ? status.lease().source() : description;
  }
}
