package io.escrowmq.server.overview;

import io.escrowmq.server.overview.GroupLags.GroupTopic;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The part of a {@link BrokerInspection} that reports groups whose members' subscriptions differ.
 */
record SubscriptionInspection(BrokerServices broker, BrokerInspection inspection, GroupLags lags) {

  void filters(List<String> groups) {
    groups.stream()
        .flatMap(group ->
            lags.status(group).filterConflicts().keySet().stream()
                .map(topic -> new GroupTopic(group, topic)))
        .forEach(this::reportFilters);
  }

  void inspect(List<String> groups, long nowMs) {
    filters(groups);
    groups.stream()
        .filter(group -> lags.lag(group) > 0)
        .flatMap(group -> partlyReadTopics(group, nowMs).map(topic -> new GroupTopic(group, topic)))
        .limit(BrokerInspection.MAX_FINDINGS_PER_CODE)
        .forEach(this::reportTopics);
  }

  /**
   * Clients divide a topic's queues among all pulling members, even those without that topic. A
   * queue's owner proves nothing, because the last reader remains the owner after a rebalance.
   */
  private Stream<String> partlyReadTopics(String group, long nowMs) {
    Set<Set<String>> topicSets =
        broker.operations().groups().consumers(group).stream()
            .map(it -> it.membership())
            .filter(it -> it.model() == Heartbeat.MessageModel.CLUSTERING && !it.pops())
            .map(it ->
                it.subscriptions().stream().map(Subscription::topic).collect(Collectors.toSet()))
            .collect(Collectors.toSet());
    return topicSets.size() < 2
        ? Stream.empty()
        : lags.topicsWithOldBacklog(group, nowMs)
            .filter(topic -> topicSets.stream().anyMatch(it -> it.contains(topic)))
            .filter(topic -> !topicSets.stream().allMatch(it -> it.contains(topic)));
  }

  private void reportFilters(GroupTopic it) {
    inspection.add(
        FindingDraft.of(Finding.Code.SUBSCRIPTIONS_DIFFER, DetailsLink.group(it.group()))
            .subject(it.group())
            .topic(it.topic())
            .since(lags.status(it.group()).filterConflicts().get(it.topic()))
            .idPrefix("GROUP_FILTERS_DIFFER")
            .past(FindingOccurrence.lastAt(lags.status(it.group()).lastLosses().filterConflictMs()))
            .text(
                "Consumers of %s with different filters skipped each other's messages of %s in the last 24 hours: give them the same filter, then reset the group to receive the messages"
                    .formatted(it.group(), it.topic())));
  }

  private void reportTopics(GroupTopic it) {
    inspection.add(
        FindingDraft.of(Finding.Code.SUBSCRIPTIONS_DIFFER, DetailsLink.group(it.group()))
            .subject(it.group())
            .topic(it.topic())
            .text(
                "Only some members of %s subscribe to %s, so the other members' queues are not read: give all members the same topics, or use separate groups"
                    .formatted(it.group(), it.topic())));
  }
}
