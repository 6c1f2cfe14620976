package io.escrowmq.server.overview;

import static io.escrowmq.server.overview.BrokerInspection.countOf;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.admin.TransactionConflicts;
import io.escrowmq.broker.members.PopDropTracker;
import io.escrowmq.broker.operating.GroupStatus;
import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.links.LinkStatus;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** The part of a {@link BrokerInspection} that reports messages that were lost, or soon will be. */
record DataLossInspection(BrokerServices broker, BrokerInspection inspection) {

  private static final Duration MIN_REPORTED_CLOCK_JUMP = Duration.ofMinutes(10);
  private static final Comparator<RetentionReport.Unread> LARGEST_FIRST =
      Comparator.comparingLong(RetentionReport.Unread::messages).reversed();

  void deletions() {
    broker.operations().retention().deleted().stream().sorted(LARGEST_FIRST).forEach(this::deleted);
  }

  void retention() {
    RetentionReport report = broker.operations().retention();
    report.endangered().stream()
        .filter(it -> !isKeptForLink(it.consumerGroup()))
        .sorted(LARGEST_FIRST)
        .forEach(this::expiring);
  }

  void transactionConflicts(long nowMs) {
    TransactionConflicts conflicts = BrokerAdmin.of(broker).conflicts();
    long count = conflicts.countSince(nowMs - Duration.ofDays(1).toMillis());
    if (count > 0) {
      inspection.add(
          FindingDraft.of(
                  CountedText.TRANSACTION_CONFLICTS,
                  new DetailsLink("transactions?state=CONFLICT", "tx conflicts --from 1d"))
              .count(count)
              .past(new FindingOccurrence("", timeMs -> conflicts.countSince(timeMs + 1) > 0)));
    }
  }

  void possibleDrops(List<String> groups, GroupLags lags) {
    groups.stream()
        .map(lags::status)
        .filter(GroupStatus::mayHaveDropped)
        .forEach(this::possibleDrop);
  }

  private void possibleDrop(GroupStatus status) {
    String group = status.group();
    inspection.add(
        FindingDraft.of(Code.GROUP_POSSIBLE_DROPS, DetailsLink.audit(PopDropTracker.ACTION, group))
            .subject(group)
            .past(FindingOccurrence.lastAt(status.lastPossibleDropMs()))
            .text(
                "POP consumers of "
                    + group
                    + " may have dropped failed messages without a dead letter in the last 24 hours. The"
                    + " audit log and the server's log have the message ids. Set the consumers'"
                    + " maxReconsumeTimes to at least 1"));
  }

  /** Reports a forward jump of the clock for as long as the jump extends the retention. */
  void clockJump(Map<String, Long> statistics) {
    long jumpedMs = statistics.getOrDefault(BrokerStatistics.CLOCK_JUMPED_AHEAD_MS, 0L);
    if (jumpedMs == 0) {
      return;
    }
    Duration unseen =
        Duration.ofMillis(Math.min(jumpedMs, broker.operations().retention().unseen().toMillis()));
    if (unseen.compareTo(MIN_REPORTED_CLOCK_JUMP) > 0) {
      inspection.add(
          FindingDraft.of(Code.TIME_UNSEEN, DetailsLink.CLUSTER)
              .past(FindingOccurrence.marked(Long.toString(jumpedMs)))
              .text(
                  "The clock jumped ahead by "
                      + formatDuration(unseen)
                      + " while the server was running. Correct the clock if it is"
                      + " wrong; otherwise no action is needed: old messages are deleted that much"
                      + " later"));
    }
  }

  private boolean isKeptForLink(String group) {
    return group.startsWith(LinkServices.GROUP_PREFIX)
        && broker
            .links()
            .admin()
            .find(group.substring(LinkServices.GROUP_PREFIX.length()))
            .filter(LinkStatus::declaredHere)
            .isPresent();
  }

  /**
   * Messages that no group reads are not urgent: they expire after every deletion of a group or of
   * its offsets, and in every topic that is only a record.
   */
  private void deleted(RetentionReport.Unread it) {
    String group = it.consumerGroup();
    FindingDraft finding =
        group.isEmpty()
            ? FindingDraft.of(CountedText.LOSS_OF_TOPIC, DetailsLink.topic(it.topic()))
                .subject(it.topic())
            : FindingDraft.of(CountedText.LOSS_OF_GROUP, DetailsLink.group(group))
                .subject(group)
                .topic(it.topic());
    inspection.add(
        finding
            .count(it.messages())
            .since(it.sinceMs())
            .urgentOnlyIf(!group.isEmpty())
            .idPrefix("UNREAD_DELETED")
            .past(FindingOccurrence.marked(it.messages() + "@" + it.sinceMs())));
  }

  private void expiring(RetentionReport.Unread it) {
    inspection.add(
        FindingDraft.of(CountedText.EXPIRING_MESSAGES, DetailsLink.group(it.consumerGroup()))
            .subject(it.consumerGroup())
            .topic(it.topic())
            .count(it.messages()));
  }

  private static String formatDuration(Duration time) {
    return time.toDays() > 0
        ? countOf(time.toDays(), "day")
        : time.toHours() > 0
            ? countOf(time.toHours(), "hour")
            : countOf(time.toMinutes(), "minute");
  }
}
