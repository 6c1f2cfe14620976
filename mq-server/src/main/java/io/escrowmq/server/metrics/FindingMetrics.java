package io.escrowmq.server.metrics;

import io.escrowmq.server.overview.Finding;
import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.server.overview.Finding.Severity;
import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.server.overview.PastInspection;
import io.escrowmq.spi.protocol.BrokerServices;
import io.prometheus.metrics.model.snapshots.Labels;

/**
 * Counts the findings about the past that no operator has acknowledged. A series is 0 instead of
 * absent, because alert rules fall back on counters for a server without the series.
 */
final class FindingMetrics {

  private static final String METRIC = "escrowmq_findings_open";

  private FindingMetrics() {}

  static void add(BrokerServices broker, GroupLags lags, long nowMs, GaugeCollector gauges) {
    for (Code code : PastInspection.CODES) {
      gauges.add(METRIC, labels(code, code.severity()), 0);
      gauges.add(METRIC, labels(code, Severity.LOOK), 0);
    }
    for (Finding finding : PastInspection.findings(broker, lags, nowMs)) {
      if (finding.state() != Finding.State.ACKNOWLEDGED) {
        gauges.add(METRIC, labels(finding.code(), finding.severity()), 1);
      }
    }
  }

  /** The label is not named "severity", which alert rules set. */
  private static Labels labels(Code code, Severity severity) {
    return Labels.of("code", code.name(), "urgent", Boolean.toString(severity == Severity.ACT));
  }
}
