package io.escrowmq.server.metrics;

import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.server.overview.RecoveryInspection;
import io.escrowmq.spi.protocol.BrokerServices;
import io.prometheus.metrics.model.snapshots.Labels;

/**
 * Collects the recovery events that have a finding. The values are the cluster's, so they are not
 * summed.
 */
final class RecoveryMetrics {
  private RecoveryMetrics() {}

  static void add(BrokerServices broker, long nowMs, GaugeCollector gauges) {
    for (RecoveryEvent event : RecoveryInspection.openEvents(broker, nowMs)) {
      Labels labels = Labels.of("event", event.id(), "kind", event.kind().name());
      gauges.max("escrowmq_recovery_event_open", labels, 1);
      gauges.max("escrowmq_recovery_unresolved_messages", labels, event.unresolvedMessages());
      gauges.max("escrowmq_recovery_held_messages", labels, event.heldMessages());
      gauges.max("escrowmq_recovery_unchecked_messages", labels, event.uncheckedMessages());
      gauges.max("escrowmq_recovery_unrepaired_periods", labels, event.unrepairedPeriods());
      event
          .repaired()
          .forEach((repair, count) ->
              gauges.max("escrowmq_recovery_repairs", labels.add("repair", repair.name()), count));
    }
  }
}
