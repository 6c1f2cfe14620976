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

  void inspect(List<String> groups, long nowMs) {
    groups.stream()
        .filter(group -> lags.lag(group) > 0)
        .flatMap(group -> partlyReadTopics(group, nowMs).map(topic -> new GroupTopic(group, topic)))
        .limit(BrokerInspection.MAX_DRAFTS_PER_CODE)
        .forEach(this::reportTopics);
  }

  /**
   * Clients divide a topic's queues among all pulling members, even those without that topic or
   * with another filter. A queue's owner proves nothing, because the last reader remains the owner
   * after a rebalance.
   */
  private Stream<String> partlyReadTopics(String group, long nowMs) {
    Set<Set<Subscription>> members =
        broker.operations().groups().consumers(group).stream()
            .map(it -> it.membership())
            .filter(it -> it.model() == Heartbeat.MessageModel.CLUSTERING && !it.pops())
            .map(member ->
                member.subscriptions().stream()
                    .map(
                        it -> new Subscription(it.topic(), it.expressionType(), it.expression(), 0))
                    .collect(Collectors.toSet()))
            .collect(Collectors.toSet());
    return members.size() < 2
        ? Stream.empty()
        : lags.topicsWithOldBacklog(group, nowMs).filter(topic -> differ(members, topic));
  }

  private static boolean differ(Set<Set<Subscription>> members, String topic) {
    return members.stream()
            .map(member -> member.stream().filter(it -> it.topic().equals(topic)).toList())
            .distinct()
            .count()
        > 1;
  }

  private void reportTopics(GroupTopic it) {
    inspection.add(
        FindingDraft.of(Finding.Code.SUBSCRIPTIONS_DIFFER, DetailsLink.group(it.group()))
            .subject(it.group())
            .topic(it.topic())
            .text(
                "The members of %s differ in whether they subscribe to %s, or in their filters, so some queues wait: give all members the same subscriptions, or use separate groups"
                    .formatted(it.group(), it.topic())));
  }
}
