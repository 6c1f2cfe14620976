package io.escrowmq.server.rest.topics;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.server.overview.GroupLags.Cause;
import io.escrowmq.server.overview.VisibleGroups;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Flow;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group of a topic, with its progress in that topic. Unknown values are absent.
 *
 * @param members the number of connected members
 * @param lag the number of the topic's messages that the group has not received yet; absent if the
 *     group stores its offsets itself or has not started consuming
 * @param lagMs the age of the oldest unread message; absent if there is none
 * @param cause the cause of the group's lag, in this topic or another
 * @param outPerSecond the rate at which the group received the topic's messages over the last
 *     minute
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record TopicConsumerView(
    String group,
    int members,
    @Nullable Long lag,
    @Nullable Long lagMs,
    Cause cause,
    @Nullable Double outPerSecond) {

  /** The maximum number of groups in a response. Groups with the largest lag come first. */
  static final int MAX_GROUPS = 100;

  /** Returns the groups that subscribe to the topic or have offsets in it. Blocks. */
  static List<TopicConsumerView> of(BrokerServices broker, String topic, long nowMs) {
    GroupLags lags = GroupLags.inTopic(broker, topic);
    return broker.operations().groups().consuming(topic).stream()
        .filter(group -> VisibleGroups.isVisible(broker.operations().groups(), group))
        .sorted(Comparator.comparingLong(group -> -lags.unread(group)))
        .limit(MAX_GROUPS)
        .map(group -> of(broker, topic, group, lags, nowMs))
        .toList();
  }

  private static TopicConsumerView of(
      BrokerServices broker, String topic, String group, GroupLags lags, long nowMs) {
    OptionalLong oldestMs = lags.oldestUnreadMs(group);
    return new TopicConsumerView(
        group,
        broker.groups().members(group).size(),
        lags.hasOffsets(group) ? (Long) lags.unread(group) : null,
        oldestMs.isEmpty() ? null : (Long) Math.max(0, nowMs - oldestMs.getAsLong()),
        lags.cause(group, nowMs),
        perSecond(broker, Flow.Kind.PULLED, topic, group));
  }

  /**
   * Returns the messages per second over the last minute, or null if this broker does not measure
   * them.
   *
   * @param group the consumer group, or an empty string for sent messages
   */
  static @Nullable Double perSecond(
      BrokerServices broker, Flow.Kind kind, String topic, String group) {
    Flow flow = broker.operations().traffic();
    return flow.totals().isEmpty()
        ? null
        : flow.of(kind, topic, group).map(it -> it.minute().messagesPerSecond()).orElse(0.0);
  }
}
