package io.escrowmq.server.metrics;

import io.escrowmq.broker.offsets.WaitingKeySummary;
import io.escrowmq.broker.operating.QueueStatus;
import io.escrowmq.server.overview.DeadLetterCount;
import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.server.overview.GroupLags.GroupTopic;
import io.escrowmq.spi.protocol.BrokerServices;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.Map;

/**
 * Collects the metrics of consumer groups: the lag of each group in each topic, with RocketMQ's
 * labels; whether the group has stopped consuming the topic for days ("abandoned"); the dead
 * letters that have not been resent; and client ids that several clients share.
 */
final class ConsumerMetrics {

  private static final String GROUP = "consumer_group";

  /**
   * Limits the calls of {@link GroupLags#isAbandoned} in one scrape, because each call reads
   * messages. The pairs of group and topic with the largest lag are checked first.
   */
  private static final int MAX_ABANDONMENT_CHECKS = 200;

  private static final String LAG_METRIC = "escrowmq_consumer_lag_messages";

  private ConsumerMetrics() {}

  static void add(BrokerServices broker, GroupLags lags, long nowMs, GaugeCollector gauges) {
    Map<GroupTopic, Long> byTopic = lags.byTopic();
    byTopic.forEach((at, messages) -> gauges.add(LAG_METRIC, labels(at), messages));
    byTopic.entrySet().stream()
        .filter(it -> it.getValue() > 0)
        .sorted(Map.Entry.<GroupTopic, Long>comparingByValue().reversed())
        .limit(MAX_ABANDONMENT_CHECKS)
        .filter(it -> lags.isAbandoned(it.getKey(), nowMs))
        .forEach(it -> gauges.max("escrowmq_consumer_lag_abandoned", labels(it.getKey()), 1));
    for (String group : GroupLags.names(broker)) {
      long kept = lags.keptBacklog(group, nowMs);
      if (kept > 0) {
        gauges.add("escrowmq_consumer_kept_backlog_messages", Labels.of(GROUP, group), kept);
      }
      lags.status(group)
          .outage()
          .ifPresent(it ->
              gauges.max(
                  "escrowmq_consumer_dependency_down_ms",
                  Labels.of(GROUP, group),
                  Math.max(0, nowMs - it.since().toEpochMilli())));
      lags.status(group).queues().forEach(it -> addKeys(broker, group, it, nowMs, gauges));
      int shared = broker.groups().sharedClientIds(group).size();
      if (shared > 0) {
        // Every broker of this server sees the same clients, so take the maximum, not the sum.
        gauges.max("escrowmq_consumer_shared_client_ids", Labels.of(GROUP, group), shared);
      }
    }
    DeadLetterCount.of(broker, nowMs).stream()
        .filter(count -> count.lastDay() > 0)
        .forEach(count ->
            gauges.add(
                "escrowmq_consumer_dead_letters",
                Labels.of(GROUP, count.group()),
                count.lastDay()));
    gauges.max("escrowmq_consumer_lag_max_messages", gauges.maxValue(LAG_METRIC));
    gauges.copy(LAG_METRIC, "rocketmq_consumer_lag_messages");
  }

  private static void addKeys(
      BrokerServices broker, String group, QueueStatus queue, long nowMs, GaugeCollector gauges) {
    WaitingKeySummary keys = queue.keys();
    if (keys.keys() > 0) {
      Labels labels = labels(new GroupTopic(group, queue.queue().topic()));
      long oldestMs = GroupLags.storedAtMs(broker, queue.queue(), keys.firstOffset()).orElse(nowMs);
      gauges.add("escrowmq_consumer_waiting_keys", labels, keys.keys());
      gauges.add("escrowmq_consumer_blocked_keys", labels, keys.blocked());
      gauges.add("escrowmq_consumer_waiting_messages", labels, keys.messages());
      gauges.max("escrowmq_consumer_oldest_waiting_key_ms", labels, Math.max(0, nowMs - oldestMs));
    }
  }

  private static Labels labels(GroupTopic at) {
    return Labels.of(GROUP, at.group(), "topic", at.topic());
  }
}
