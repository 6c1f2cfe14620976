package io.escrowmq.server.metrics;

import io.escrowmq.server.streams.StreamApplicationSnapshot;
import io.escrowmq.server.streams.StreamDetails;
import io.escrowmq.server.streams.StreamSummary;
import io.escrowmq.spi.protocol.BrokerServices;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.Objects;

/**
 * Collects the metrics of each stream application on each broker. The broker's name is a label, so
 * that a counter does not jump when a shard moves to another server. There are no per-task series,
 * because an application may have a thousand tasks.
 */
final class StreamApplicationMetrics {

  private StreamApplicationMetrics() {}

  static void add(BrokerServices broker, long nowMs, GaugeCollector gauges) {
    for (StreamApplicationSnapshot snapshot : StreamApplicationSnapshot.all(broker, nowMs)) {
      StreamSummary it = snapshot.summary();
      StreamDetails.BrokerUsage usage = snapshot.usage();
      Labels labels = Labels.of("stream", it.name(), "broker", usage.broker());
      gauges.add("escrowmq_stream_instances", labels, it.instances().size());
      gauges.add("escrowmq_stream_parked_tasks", labels, it.parkedTasks());
      gauges.add("escrowmq_stream_refused", labels, usage.refusal() == null ? 0 : 1);
      gauges.add("escrowmq_stream_stalled", labels, usage.stall() == null ? 0 : 1);
      gauges.add("escrowmq_stream_lag_events", labels, it.lag());
      gauges.add(
          "escrowmq_stream_oldest_waiting_ms", labels, Objects.requireNonNullElse(it.lagMs(), 0L));
      Long watermarkAgeMs = it.watermarkAgeMs();
      if (watermarkAgeMs != null) {
        gauges.add("escrowmq_stream_watermark_age_ms", labels, watermarkAgeMs);
      }
      gauges.add("escrowmq_stream_events_total", labels, it.events());
      gauges.add("escrowmq_stream_late_total", labels, it.late());
      gauges.add("escrowmq_stream_failed_total", labels, it.failed());
      gauges.add("escrowmq_stream_state_rows", labels, it.stateRows());
      gauges.add("escrowmq_stream_state_bytes", labels, it.stateBytes());
      gauges.add("escrowmq_stream_state_used_percent", labels, usage.usedPercent());
    }
  }
}
