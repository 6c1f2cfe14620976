package io.escrowmq.server.metrics;

import io.escrowmq.server.outbox.TableStall;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.Optional;

/**
 * Collects the reports of outbox relays. Every broker gets the same report, so values are not
 * summed.
 */
final class OutboxMetrics {
  private OutboxMetrics() {}

  static void addStall(String name, Optional<TableStall> stall, GaugeCollector gauges) {
    gauges.max("escrowmq_relay_stalled", Labels.of("name", name), stall.isPresent() ? 1 : 0);
  }

  static void add(BrokerServices broker, GaugeCollector gauges) {
    for (OutboxStatus status : broker.outboxes().admin().list()) {
      OutboxReport report = status.report();
      Labels labels = Labels.of("source", status.lease().source(), "name", report.description());
      gauges.max("escrowmq_relay_waiting_rows", labels, report.waitingRows());
      gauges.max("escrowmq_relay_oldest_row_ms", labels, report.oldestAgeMs());
      gauges.max("escrowmq_relay_rejected_rows", labels, report.rejectedRows());
      gauges.max("escrowmq_relay_silent", labels, status.silent() ? 1 : 0);
    }
  }
}
