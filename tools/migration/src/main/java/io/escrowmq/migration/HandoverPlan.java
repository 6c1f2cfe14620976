package io.escrowmq.migration;

import io.escrowmq.migration.pending.BrokerCut;
import io.escrowmq.migration.placement.QueueRouter;
import io.escrowmq.migration.placement.SourceQueue;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The state of the source that the target takes over. It is stored once, and every later run
 * completes the same handover.
 *
 * @param selection the options that chose the data
 * @param ranges the visible messages
 * @param pendingCounts the number of pending messages, by source broker
 */
record HandoverPlan(
    String selection,
    QueueRouter router,
    List<TopicConfig> topics,
    List<Range> ranges,
    List<BrokerCut> cuts,
    Map<String, Integer> pendingCounts,
    List<BrokerInspector.PopMode> popModes) {

  /**
   * @param first the offset at which the copy begins, unless an earlier run has begun it
   */
  record Range(SourceQueue queue, long first, long end) {}

  /** Returns the POP modes of the topics that are placed on a broker of the target. */
  List<BrokerInspector.PopMode> popModesOn(String broker) {
    return popModes.stream()
        .filter(it ->
            Objects.requireNonNull(router.topics().get(it.topic())).brokers().contains(broker))
        .toList();
  }
}
