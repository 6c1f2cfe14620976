package io.escrowmq.server.metrics;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaUsage;
import io.prometheus.metrics.model.snapshots.Labels;

/**
 * Collects the limit and the current use of each quota on each broker, for the users and topics
 * that were recently active.
 */
final class QuotaMetrics {

  private QuotaMetrics() {}

  static void add(BrokerServices broker, GaugeCollector gauges) {
    for (QuotaUsage usage : broker.operations().quotas().usage()) {
      Labels labels =
          Labels.of(
              "broker",
              broker.identity().name(),
              "type",
              usage.entity().type().label(),
              "name",
              usage.entity().name(),
              "quota",
              usage.kind().label());
      gauges.add("escrowmq_quota_limit", labels, usage.limit());
      gauges.add("escrowmq_quota_use", labels, usage.current());
      gauges.add("escrowmq_quota_refusals_total", labels, usage.refused());
      if (usage.kind() != QuotaKind.CONNECTIONS) {
        gauges.add("escrowmq_quota_charged_total", labels, usage.total());
        gauges.add("escrowmq_quota_delays_total", labels, usage.delayed());
      }
    }
  }
}
