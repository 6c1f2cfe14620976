package io.escrowmq.server.overview;

import java.util.List;

/**
 * The part of a {@link BrokerInspection} that reports the backlogs that new groups have skipped.
 */
record GroupStartInspection(BrokerInspection inspection) {
  void inspect(List<String> groups, GroupLags lags) {
    groups.stream()
        .flatMap(group ->
            lags.status(group).skippedAtStart().keySet().stream()
                .map(topic -> new GroupLags.GroupTopic(group, topic)))
        .limit(BrokerInspection.MAX_FINDINGS_PER_CODE)
        .forEach(it -> report(it.group(), it.topic()));
  }

  private void report(String group, String topic) {
    inspection.add(
        FindingDraft.of(
                Finding.Code.GROUP_SKIPPED_BACKLOG, DetailsLink.resetToEarliest(group, topic))
            .subject(group)
            .topic(topic)
            .text(
                "%s skipped the stored messages of %s when it started: reset the group to receive them, or set its start position to latest to accept that"
                    .formatted(group, topic)));
  }
}
