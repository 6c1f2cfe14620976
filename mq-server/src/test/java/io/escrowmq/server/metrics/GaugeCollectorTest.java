package io.escrowmq.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class GaugeCollectorTest {

  @ParameterizedTest
  @CsvSource({"10, 5, 15", "10001, 0, 10001", "10001, 5000, 10001", "10, 10000, 10"})
  void theSumOfAMetricIsComplete(int lagging, int idle, int exported) {
    GaugeCollector gauges = new GaugeCollector();
    for (int i = 0; i < lagging + idle; i++) {
      gauges.add("escrowmq_lag", Labels.of("consumer_group", "g" + i), i < lagging ? 1 : 0);
    }

    MetricSnapshots.Builder snapshots = MetricSnapshots.builder();
    gauges.addTo(snapshots, new MetricHelp());

    List<GaugeDataPointSnapshot> series =
        ((GaugeSnapshot) snapshots.build().get(0)).getDataPoints();
    assertThat(series.stream().mapToDouble(GaugeDataPointSnapshot::getValue).sum())
        .isEqualTo(lagging);
    assertThat(series.size()).isEqualTo(exported);
  }
}
