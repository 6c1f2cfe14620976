package io.escrowmq.server.metrics;

import io.escrowmq.server.overview.DeadLetterCount;
import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.server.overview.GroupLags.Place;
import io.escrowmq.spi.protocol.BrokerServices;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.Map;

/**
 * Collects the metrics of consumer groups: the lag of each group in each topic, with RocketMQ's labels; whether that lag is abandoned; the dead letters that have not been resent; and client ids that several clients share.
 */
final class ConsumerLag {

  private static final String GROUP = "consumer_group";

  /**
   * The maximum number of lags, largest first, that are checked for abandonment. The check has to read messages.
   */
  private static final int MOST_LOOKED_AT = 200;

  private static final String BEHIND = "escrowmq_consumer_lag_messages";

  private ConsumerLag() {}

  static void add(BrokerServices broker, long nowMs, Gauges gauges) {
    GroupLags lags = GroupLags.ofAll(broker);
    Map<Place, Long> byTopic = lags.byTopic();
    byTopic.forEach((at, messages) -> gauges.add(BEHIND, labels(at), messages));
    byTopic.entrySet().stream()
        .filter(it -> it.getValue() > 0)
        .sorted(Map.Entry.<Place, Long>comparingByValue().reversed())
        .limit(MOST_LOOKED_AT)
        .filter(it -> lags.isAbandoned(it.getKey(), nowMs))
        .forEach(it -> gauges.max("escrowmq_consumer_lag_abandoned", labels(it.getKey()), 1));
    for (String group : GroupLags.names(broker)) {
      int shared = broker.groups().sharedClientIds(group).size();
      if (shared > 0) {
        // Every broker knows the same clients, so the counts are not added up.
        gauges.max("escrowmq_consumer_shared_client_ids", Labels.of(GROUP, group), shared);
      }
    }
    DeadLetterCount.of(broker, nowMs).stream()
        .filter(count -> count.lately() > 0)
        .forEach(count ->
            gauges.add(
                "escrowmq_consumer_dead_letters", Labels.of(GROUP, count.group()), count.lately()));
    gauges.max("escrowmq_consumer_lag_max_messages", gauges.most(BEHIND));
    gauges.copy(BEHIND, "rocketmq_consumer_lag_messages");
  }

  private static Labels labels(Place at) {
    return Labels.of(GROUP, at.group(), "topic", at.topic());
  }
}
