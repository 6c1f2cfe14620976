package io.escrowmq.links;

import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.SiteReport;
import io.escrowmq.links.protocol.SourceHistory;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.protocol.links.LinkStatus.Direction;
import io.escrowmq.spi.protocol.links.LinkStatus.Problem;
import io.escrowmq.spi.protocol.links.LinkStatus.ProblemKind;
import io.escrowmq.spi.protocol.links.LinkStatus.QueueStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Derives the status of a link. Only the source knows the backlog, and only the receiver knows why
 * a queue is stopped, so each broker combines its own state with the other site's reports.
 */
final class LinkInspector {

  private static final Duration SILENCE_TIMEOUT = Duration.ofMinutes(15);
  private static final long NOTICE_DURATION_MS = Duration.ofDays(1).toMillis();

  private final BrokerSettings settings;
  private final Storage storage;
  private final TimeSource time;
  private final TargetQueueRules queueRules;
  private final OutboundTopics outbound;
  private final ReplayRequests replays;
  private final long startedAtMs;

  LinkInspector(
      BrokerSettings settings,
      Storage storage,
      TimeSource time,
      TargetQueueRules queueRules,
      OutboundTopics outbound,
      ReplayRequests replays,
      long startedAtMs) {
    this.settings = settings;
    this.storage = storage;
    this.time = time;
    this.queueRules = queueRules;
    this.outbound = outbound;
    this.replays = replays;
    this.startedAtMs = startedAtMs;
  }

  OutboundTopics outbound() {
    return outbound;
  }

  private record QueueKey(boolean inbound, String sourceBroker, QueueId source) {}

  LinkStatus status(LinkedSite site) {
    Map<QueueKey, QueueStatus> queues = new LinkedHashMap<>();
    localQueues(site)
        .forEach(it ->
            queues.put(
                new QueueKey(it.direction() == Direction.INBOUND, it.sourceBroker(), it.source()),
                it));
    LinkStatus.ServerInfo server = LinkStatus.ServerInfo.UNKNOWN;
    for (LinkedSite.ReceivedReport received : site.reports()) {
      server = received.report().server();
      long reportAgeMs = Math.max(0, time.nowMs() - received.atMs());
      for (QueueStatus remote : received.report().queues()) {
        queues.computeIfPresent(
            new QueueKey(
                remote.direction() == Direction.OUTBOUND, remote.sourceBroker(), remote.source()),
            (_, local) -> combined(local, remote, reportAgeMs));
      }
    }
    return new LinkStatus(
        site.name(),
        site.connector().isPresent(),
        site.isConnected(),
        site.lastContactMs(),
        error(site),
        server,
        List.copyOf(queues.values()),
        problems(site));
  }

  private static String error(LinkedSite site) {
    return site.connector().map(ConnectorState::error).orElse("");
  }

  private static QueueStatus combined(QueueStatus local, QueueStatus remote, long reportAgeMs) {
    boolean inbound = local.direction() == Direction.INBOUND;
    QueueStatus source = inbound ? remote : local;
    QueueStatus receiver = inbound ? local : remote;
    long position = receiver.stopReason().isEmpty() ? local.position() : receiver.position();
    long waiting =
        Math.max(0, source.position() + source.waiting() - Math.max(position, source.position()));
    long ageMs = source.oldestAgeMs() + (inbound ? reportAgeMs : 0);
    return new QueueStatus(
        local.direction(),
        local.sourceBroker(),
        local.source(),
        position,
        waiting,
        waiting == 0 ? 0 : ageMs,
        receiver.missed(),
        receiver.stopReason(),
        receiver.skippable());
  }

  List<QueueStatus> localQueues(LinkedSite site) {
    List<QueueStatus> queues = new ArrayList<>(connectorQueues(site));
    for (LinkReceiver receiver : site.receivers()) {
      for (LinkPosition position : receiver.lastKnown().positions().values()) {
        queues.add(
            new QueueStatus(
                Direction.INBOUND,
                receiver.sourceBroker(),
                position.source(),
                position.next(),
                0,
                0,
                position.missed(),
                position.reason(),
                position.state() == LinkPosition.State.REFUSED));
      }
    }
    for (QueueId queue : outbound.queuesOf(site.name())) {
      QueueBounds bounds = storage.log().bounds(queue);
      long position = Math.max(bounds.min(), outbound.acknowledgedOffset(site.name(), queue));
      long waiting = bounds.sizeFrom(position);
      queues.add(
          new QueueStatus(
              Direction.OUTBOUND,
              settings.name(),
              queue,
              position,
              waiting,
              waiting == 0 ? 0 : ageMs(queue, position),
              0,
              "",
              false));
    }
    return queues;
  }

  private static List<QueueStatus> connectorQueues(LinkedSite site) {
    return site.connector().map(ConnectorState::queues).orElse(List.of());
  }

  /**
   * Needs no request to the bucket. The age of a damaged message is 0; its queue is reported as
   * stopped.
   */
  private long ageMs(QueueId queue, long offset) {
    long nowMs = time.nowMs();
    try {
      long storeMs =
          storage
              .archive()
              .estimatedStoreMs(queue, offset)
              .orElseGet(() ->
                  MessageLookups.firstFrom(storage.log(), queue, offset, Message::storeTimeMs)
                      .orElse(nowMs));
      return Math.max(0, nowMs - storeMs);
    } catch (StorageException e) {
      UnreadableQueues.requireOnlyQueueFailed(storage, queue, offset, e);
      return 0;
    }
  }

  /**
   * Returns the link's problems that this broker has found or the other site has reported. Served
   * from memory.
   */
  List<Problem> problems(LinkedSite site) {
    List<Problem> problems = new ArrayList<>();
    boolean expected = site.lastContactMs() > 0 || site.connector().isPresent();
    long sinceMs = site.lastContactMs() > 0 ? site.lastContactMs() : startedAtMs;
    if (expected && time.nowMs() - sinceMs >= SILENCE_TIMEOUT.toMillis()) {
      problems.add(
          new Problem(
              ProblemKind.SILENT,
              "There has been no contact with site %s for more than %s minutes. Check the server and its network. %s"
                  .formatted(site.name(), SILENCE_TIMEOUT.toMinutes(), error(site))
                  .strip()));
    }
    problems.addAll(localProblems(site));
    site.reports().stream()
        .flatMap(it -> it.report().problems().stream())
        .distinct()
        .forEach(it ->
            problems.add(new Problem(it.kind(), "Site " + site.name() + " reports: " + it.text())));
    return problems;
  }

  List<Problem> localProblems(LinkedSite site) {
    List<Problem> problems = new ArrayList<>();
    for (LinkReceiver receiver : site.receivers()) {
      PositionStore.Snapshot state = receiver.lastKnown();
      if (receiver.hasConflict()) {
        problems.add(new Problem(ProblemKind.SITE_TWICE, receiver.conflictText()));
      }
      if (isRecent(state.history().resetAtMs())) {
        problems.add(new Problem(ProblemKind.SITE_RESET, resetText(site.name(), state.history())));
      }
      addQueueProblems(site.name(), state.positions().values(), problems);
      receiver
          .compaction()
          .expiringTargets()
          .forEach(topic -> problems.add(notCompacted(site.name(), topic)));
      state.positions().values().stream()
          .map(it -> it.target().queue().topic())
          .distinct()
          .filter(queueRules::hasMisplacedKeys)
          .forEach(topic -> problems.add(misplacedKeys(topic)));
    }
    replays
        .ignoredBy(site.name())
        .forEach(topic -> problems.add(replayIgnored(site.name(), topic)));
    addGap(
        site.name(),
        connectorQueues(site).stream()
            .filter(it -> it.missed() > 0)
            .collect(Collectors.toMap(it -> it.source().topic(), QueueStatus::missed, Long::sum)),
        problems);
    site.connector()
        .ifPresent(it ->
            it.obstacles().forEach(text -> problems.add(new Problem(ProblemKind.STOPPED, text))));
    return problems.stream().distinct().limit(SiteReport.MAX_PROBLEMS).toList();
  }

  private static String resetText(String site, SourceHistory history) {
    Instant at = Instant.ofEpochMilli(history.resetAtMs());
    if (history.lostAtSource().isEmpty()) {
      return ("At %s the link from site %s found that one of its two stores was wiped, restored or renamed, or had lost its last writes."
              + " The link has resumed. Any message that existed only in a lost store is gone.")
          .formatted(at, site);
    }
    return ("At %1$s the link found that the store of site %2$s was wiped or restored, or had lost its last writes. The link has resumed."
            + " Messages that the site has lost after the link had copied or filtered them: %3$s; their copies remain."
            + " The loss of uncopied messages before that time is unknown."
            + " Unless the site was wiped, './mq recovery list' at site %2$s shows the period to reconcile.")
        .formatted(at, site, history.lostAtSource().getAsLong());
  }

  private static Problem misplacedKeys(String topic) {
    return new Problem(
        ProblemKind.GAP,
        ("The compacted topic %1$s has copied values outside their keys' queues, so only the site that sent a value can replace or delete it."
                + " Create %1$s again with --compact, and run './mq link replay' at each source. Save first the values that no compacted source has.")
            .formatted(topic));
  }

  private static Problem replayIgnored(String site, String topic) {
    return new Problem(
        ProblemKind.GAP,
        "Site %s has ignored the replay of topic %s. Upgrade that site; the replay begins when it connects again."
            .formatted(site, topic));
  }

  private static Problem notCompacted(String site, String topic) {
    return new Problem(
        ProblemKind.GAP,
        ("Topic %1$s is copied from a compacted topic of site %2$s but is not compacted, so retention deletes its current values."
                + " Create %1$s again with --compact, and run './mq link replay' at site %2$s. If the messages are meant to expire, give %1$s a retention of its own.")
            .formatted(topic, site));
  }

  private void addQueueProblems(
      String site, Collection<LinkPosition> positions, List<Problem> problems) {
    List<LinkPosition> stopped = positions.stream().filter(it -> !it.reason().isEmpty()).toList();
    if (!stopped.isEmpty()) {
      LinkPosition first = stopped.getFirst();
      problems.add(
          new Problem(
              ProblemKind.STOPPED,
              "Queue %s of topic %s from site %s%s is stopped at offset %s: %s"
                  .formatted(
                      first.source().queue(),
                      first.source().topic(),
                      site,
                      stopped.size() == 1 ? "" : " (one of " + stopped.size() + ")",
                      first.next(),
                      first.reason())));
    }
    Map<String, Long> missed =
        positions.stream()
            .filter(it -> isRecent(it.missedAtMs()))
            .collect(Collectors.toMap(it -> it.source().topic(), LinkPosition::missed, Long::sum));
    addGap(site, missed, problems);
  }

  private static void addGap(String site, Map<String, Long> missedByTopic, List<Problem> problems) {
    if (!missedByTopic.isEmpty()) {
      problems.add(
          new Problem(
              ProblemKind.GAP,
              ("Site %s deleted %s messages of %s before the link had copied them. Unless an operator deleted them,"
                      + " give that site a longer retention or a larger disk. If a topic is compacted, raise its tombstone"
                      + " retention, and repeat the deletions of keys.")
                  .formatted(
                      site,
                      missedByTopic.values().stream().mapToLong(it -> it).sum(),
                      String.join(", ", new TreeSet<>(missedByTopic.keySet())))));
    }
  }

  private boolean isRecent(long atMs) {
    return atMs > 0 && time.nowMs() - atMs < NOTICE_DURATION_MS;
  }
}
