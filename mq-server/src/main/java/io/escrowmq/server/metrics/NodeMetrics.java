package io.escrowmq.server.metrics;

import io.escrowmq.node.ClusterServer;
import io.escrowmq.node.EscrowNode;
import io.escrowmq.node.RunningServer;
import io.escrowmq.node.ShardStatsAggregator;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.jobs.JobSupervisor;
import io.escrowmq.server.outbox.RelaySupervisor;
import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.server.tls.CertificateWatcher;
import io.escrowmq.server.tracing.SpanCounters;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Provides {@code /actuator/prometheus}. Every statistic of the node is exported as {@code
 * escrowmq_*}, and also under the name of the equivalent Apache RocketMQ 5.x metric if there is
 * one, so that existing dashboards keep working. The node is queried once per scrape.
 */
@Component
final class NodeMetrics implements MultiCollector {

  private static final Logger log = LoggerFactory.getLogger(NodeMetrics.class);

  /** Half of Prometheus's default timeout for a scrape. */
  private static final Duration SLOW_BROKER_TIMEOUT = Duration.ofSeconds(5);

  private final NodeLifecycle lifecycle;
  private final CertificateWatcher certificates;
  private final JobSupervisor jobs;
  private final RelaySupervisor relays;
  private final Optional<SpanCounters> spans;
  private final MetricHelp help = new MetricHelp();
  private final TimeSource time;
  private final ShardStatsAggregator<EscrowNode> shards = ShardStatsAggregator.ofNodes();

  NodeMetrics(
      NodeLifecycle lifecycle,
      CertificateWatcher certificates,
      Optional<SpanCounters> spans,
      JobSupervisor jobs,
      RelaySupervisor relays,
      PrometheusRegistry registry,
      TimeSource time) {
    this.time = time;
    this.jobs = jobs;
    this.relays = relays;
    this.spans = spans;
    this.lifecycle = lifecycle;
    this.certificates = certificates;
    registry.register(this);
  }

  @Override
  public MetricSnapshots collect() {
    Map<String, Long> values = new TreeMap<>();
    values.put("escrowmq_up", 0L);
    lifecycle
        .node()
        .ifPresent(node -> {
          values.put("escrowmq_up", node.health().canSend() ? 1L : 0L);
          statistics(node).forEach((name, value) -> add(values, name, value));
        });
    spans.ifPresent(it -> it.statistics().forEach((name, value) -> add(values, name, value)));
    List<LatencyHistogram> histograms =
        Arrays.stream(LatencyHistogram.Kind.values())
            .map(kind -> LatencyHistogram.extractFrom(values, kind))
            .toList();
    MetricSnapshots.Builder snapshots = MetricSnapshots.builder();
    GaugeCollector gauges = new GaugeCollector();
    labelSlowSends(values, gauges);
    values.forEach(gauges::max);
    histograms.forEach(histogram -> histogram.addTo(snapshots));
    certificates
        .states()
        .forEach(it ->
            gauges.max(
                "escrowmq_certificate_end_timestamp_seconds",
                Labels.of("port", it.port(), "file", it.file()),
                it.ends().getEpochSecond()));
    lifecycle
        .node()
        .ifPresent(node -> {
          ReplicaLagMetrics.add(node, gauges);
          PlacementMetrics.add(node, gauges);
          if (node instanceof ClusterServer cluster) {
            cluster
                .placement()
                .report()
                .ifPresent(it ->
                    DatabaseMetrics.add(
                        it, shard -> countersOf(cluster.brokerOf(shard)), gauges, snapshots));
          }
          groups(node).addTo(snapshots, help);
        });
    gauges.addTo(snapshots, help);
    return snapshots.build();
  }

  /**
   * Returns the metrics of the groups, stream applications, SQL jobs and quotas on this server's
   * brokers, except those whose stores are unavailable.
   */
  private GaugeCollector groups(RunningServer node) {
    GaugeCollector gauges = new GaugeCollector();
    gauges.max(
        "escrowmq_consumer_lag_max_messages",
        0); // always present, because an alert queries it on every server
    long nowMs = time.nowMs();
    try {
      relays.stalls().forEach((name, stall) -> OutboxMetrics.addStall(name, stall, gauges));
    } catch (BrokerException | StorageException e) {
      log.debug("the stalls of relays are omitted from this scrape", e);
    }
    ParallelScrape.run(
        NodeLifecycle.brokers(node).stream()
            .<Runnable>map(broker -> () -> addBroker(broker, nowMs, gauges))
            .toList(),
        SLOW_BROKER_TIMEOUT);
    return gauges;
  }

  private void addBroker(BrokerServices broker, long nowMs, GaugeCollector gauges) {
    GroupLags lags = GroupLags.ofAll(broker);
    ConsumerMetrics.add(broker, lags, nowMs, gauges);
    FindingMetrics.add(broker, lags, nowMs, gauges);
    UndecidedTransactionMetrics.add(broker, nowMs, gauges);
    StreamApplicationMetrics.add(broker, nowMs, gauges);
    JobMetrics.add(broker, jobs, gauges);
    QuotaMetrics.add(broker, gauges);
    OutboxMetrics.add(broker, gauges);
    RecoveryMetrics.add(broker, nowMs, gauges);
  }

  /** Replaces the statistic of each cause of slow sends with a series of one metric. */
  private static void labelSlowSends(Map<String, Long> values, GaugeCollector gauges) {
    for (StallCause cause : StallCause.values()) {
      String label = cause.name().toLowerCase(Locale.ROOT);
      Long count =
          values.remove(
              metricName(RunningServer.BROKER_PREFIX + BrokerStatistics.slowSendsTotal(cause)));
      if (count != null) {
        gauges.add("escrowmq_broker_slow_sends_total", Labels.of("cause", label), count);
      }
    }
  }

  private SortedMap<String, Long> statistics(RunningServer node) {
    return node instanceof ClusterServer cluster ? cluster.statistics(shards) : node.statistics();
  }

  private Map<String, Long> countersOf(String broker) {
    return shards.counters(node -> node.settings().broker().name().equals(broker));
  }

  static String metricName(String statistic) {
    return "escrowmq_" + statistic.replace('-', '_');
  }

  private void add(Map<String, Long> values, String statistic, long value) {
    values.put(metricName(statistic), value);
    String compatible = help.rocketmq(statistic);
    if (compatible != null) {
      values.merge(compatible, value, Long::sum);
    }
  }
}
