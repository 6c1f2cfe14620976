package io.escrowmq.server.overview;

import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupDirectory;
import java.util.List;
import java.util.Map;

/** The part of a {@link BrokerInspection} that reports groups that keep too much or too little. */
record GroupRetentionInspection(BrokerServices broker, BrokerInspection inspection) {

  void inspect(List<String> groups, GroupLags lags, long nowMs) {
    BrokerInspection.worst(
            groups.stream()
                .map(it -> Map.entry(it, lags.keptBacklog(it, nowMs)))
                .filter(it -> it.getValue() > 0),
            Map.Entry::getValue)
        .forEach(it ->
            inspection.add(
                FindingDraft.of(CountedText.KEPT_BACKLOG, DetailsLink.group(it.getKey()))
                    .subject(it.getKey())
                    .qualifier("kept backlog")
                    .count(it.getValue())
                    .since(lags.oldestUnreadMs(it.getKey()).orElse(nowMs))));
    BrokerInspection.worst(groups.stream().filter(this::shouldKeep), lags::lag)
        .forEach(this::suggestKeeping);
    groups.stream()
        .flatMap(group ->
            lags.keptUnsubscribedTopics(group, nowMs)
                .map(it -> new GroupLags.GroupTopic(group, it)))
        .limit(BrokerInspection.MAX_FINDINGS_PER_CODE)
        .forEach(this::suggestDeletingOffsets);
  }

  /** Reports the kept dead letters that are over a day old. */
  void inspectDeadLetters(List<DeadLetterCount> counts) {
    BrokerInspection.worst(
            counts.stream()
                .filter(it -> it.all() > it.lastDay() && policyOf(it.group()).keepsUnfinished()),
            DeadLetterCount::all)
        .forEach(it ->
            inspection.add(
                FindingDraft.of(CountedText.KEPT_DEAD_LETTERS, DetailsLink.deadLetters(it.group()))
                    .subject(it.group())
                    .qualifier("kept")
                    .count(it.all() - it.lastDay())));
  }

  private GroupRetentionPolicy policyOf(String group) {
    return GroupRetentionPolicy.of(broker.operations().groups().find(group).orElse(null));
  }

  private void suggestDeletingOffsets(GroupLags.GroupTopic kept) {
    inspection.add(
        FindingDraft.of(
                Finding.Code.CONSUMERS_ABSENT,
                DetailsLink.offsetDeletion(kept.group(), kept.topic()))
            .subject(kept.group())
            .topic(kept.topic())
            .text(
                "%s keeps messages of %s, to which none of its consumers subscribes: if the group no longer needs that topic, delete its offsets there"
                    .formatted(kept.group(), kept.topic())));
  }

  /** Whether a member asks for keeping, and no operator has decided for or against keeping. */
  private boolean shouldKeep(String group) {
    GroupDirectory groups = broker.operations().groups();
    return groups.consumers(group).stream().anyMatch(it -> it.membership().keepsUnfinished())
        && groups
            .find(group)
            .filter(it -> !it.attributes().containsKey(GroupRetentionPolicy.KEEP_UNFINISHED))
            .isPresent();
  }

  private void suggestKeeping(String group) {
    inspection.add(
        Finding.Code.GROUP_NOT_KEEPING,
        null,
        group,
        null,
        group
            + " has an inbox or serves a saga step, but retention can delete its unfinished messages: let the group keep them",
        new DetailsLink(
            DetailsLink.group(group).page(),
            "group update " + DetailsLink.shellQuote(group) + " --keep-unfinished"));
  }
}
