package io.escrowmq.server.overview;

import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.RetentionReport.TopicBacklog;
import java.util.List;
import java.util.Map;

/** The part of a {@link BrokerInspection} that reports groups that keep too much. */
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
    BrokerInspection.worst(
            broker.operations().retention().largeBacklogs().stream(), TopicBacklog::usedPercent)
        .forEach(this::reportQuota);
    groups.stream()
        .flatMap(group ->
            lags.keptUnsubscribedTopics(group, nowMs)
                .map(it -> new GroupLags.GroupTopic(group, it)))
        .limit(BrokerInspection.MAX_DRAFTS_PER_CODE)
        .forEach(this::suggestDeletingOffsets);
  }

  /** Reports the kept dead letters that are over a day old. */
  void inspectDeadLetters(List<DeadLetterCount> counts) {
    BrokerInspection.worst(
            counts.stream().filter(it -> it.all() > it.lastDay() && keeps(it.group())),
            DeadLetterCount::all)
        .forEach(it ->
            inspection.add(
                FindingDraft.of(CountedText.KEPT_DEAD_LETTERS, DetailsLink.deadLetters(it.group()))
                    .subject(it.group())
                    .qualifier("kept")
                    .count(it.all() - it.lastDay())));
  }

  private boolean keeps(String group) {
    return broker.operations().groups().find(group).filter(GroupRetentionPolicy::keeps).isPresent();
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

  private void reportQuota(TopicBacklog backlog) {
    inspection.add(
        FindingDraft.of(
                Finding.Code.BACKLOG_QUOTA,
                backlog.group().map(DetailsLink::group).orElse(DetailsLink.topic(backlog.topic())))
            .subject(backlog.topic())
            .text(backlog.problem() + ". " + backlog.remedy()));
  }
}
