package io.escrowmq.links;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.runtime.AppendWaiters;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.links.protocol.DescribeRequest;
import io.escrowmq.links.protocol.ForkMessage;
import io.escrowmq.links.protocol.Incarnation;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.links.protocol.ReadRequest;
import io.escrowmq.links.protocol.ResumeRules;
import io.escrowmq.links.protocol.SourceDescription;
import io.escrowmq.links.protocol.SourceDescription.Comparison;
import io.escrowmq.links.protocol.SourceDescription.SourceQueue;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Describes and reads this broker's queues for other sites. Thread-safe; blocks. */
final class LinkSource {

  private static final long QUOTA_POLL_MS = 50;

  private final BlockStorage storage;
  private final TimeSource time;
  private final BrokerAdmissionControl admissionControl;
  private final TopicManager topicManager;
  private final QuotaLimiter quotas;
  private final LinkTopicChecks topicChecks;
  private final BiFunction<LinkPeer, Integer, BatchAssembler> newAssembler;
  private final IncarnationLog incarnations;
  private final OutboundTopics outbound;
  private final AppendWaiters<WaitingRead> waiters;
  private final BatchMemoryLimiter memory;
  private final ReplayRequests replays;

  LinkSource(
      BlockStorage storage,
      TimeSource time,
      BrokerAdmissionControl admissionControl,
      TopicManager topicManager,
      QuotaLimiter quotas,
      LinkTopicChecks topicChecks,
      BiFunction<LinkPeer, Integer, BatchAssembler> newAssembler,
      IncarnationLog incarnations,
      OutboundTopics outbound,
      AppendWaiters<WaitingRead> waiters,
      BatchMemoryLimiter memory,
      ReplayRequests replays) {
    this.storage = storage;
    this.time = time;
    this.admissionControl = admissionControl;
    this.topicManager = topicManager;
    this.quotas = quotas;
    this.topicChecks = topicChecks;
    this.newAssembler = newAssembler;
    this.incarnations = incarnations;
    this.outbound = outbound;
    this.waiters = waiters;
    this.memory = memory;
    this.replays = replays;
  }

  IncarnationLog incarnations() {
    return incarnations;
  }

  OutboundTopics outbound() {
    return outbound;
  }

  AppendWaiters<WaitingRead> waiters() {
    return waiters;
  }

  BatchMemoryLimiter memory() {
    return memory;
  }

  ReplayRequests replays() {
    return replays;
  }

  SourceDescription describe(LinkPeer peer, DescribeRequest request) {
    admissionControl.checkOpen();
    Map<String, String> refusals = refusals(peer, request.topics());
    // An active topic stays linked even if it is currently refused, so that it keeps its offsets
    // and its protection from retention.
    outbound.link(
        peer.site(),
        request.topics().stream()
            .filter(topic ->
                outbound.isActive(peer.site(), topic)
                    || (!refusals.containsKey(topic) && topicManager.queueCount(topic) > 0))
            .toList(),
        request.positions().stream().map(it -> it.source().topic()).collect(Collectors.toSet()));
    List<Incarnation> history = incarnations.history();
    Map<String, List<Long>> forkOffsets =
        ResumeRules.firstUnknown(request.incarnations(), history)
            .map(incarnations::endsAtStartOf)
            .orElse(Map.of());
    Map<QueueId, LinkPosition> positions = new HashMap<>();
    request.positions().forEach(it -> positions.put(it.source(), it));
    boolean restarted = !request.incarnations().contains(history.getLast());
    List<SourceQueue> queues = new ArrayList<>();
    Map<QueueId, ForkMessage> forkMessages = new HashMap<>();
    for (QueueId id : outbound.queuesOf(peer.site())) {
      if (request.topics().contains(id.topic()) && !refusals.containsKey(id.topic())) {
        try {
          SourceQueue queue =
              describe(peer, id, positions.get(id), forkOffset(forkOffsets, id), restarted);
          forkMessage(peer, request, queue, positions.get(id))
              .ifPresent(it -> forkMessages.put(id, it));
          queues.add(queue);
        } catch (StorageException e) {
          UnreadableQueues.requireOnlyQueueFailed(storage, id, 0, e);
          refusals.put(id.topic(), UnreadableQueues.stopReason(e));
        }
      }
    }
    queues.removeIf(it -> refusals.containsKey(it.id().topic()));
    SourceDescription description =
        new SourceDescription(
            history,
            queues,
            refusals,
            forkMessages,
            compactionOf(queues),
            replayOffsets(peer, queues, positions.keySet()));
    incarnations.reportRewind(peer.site(), request, description);
    return description;
  }

  private Optional<ForkMessage> forkMessage(
      LinkPeer peer, DescribeRequest request, SourceQueue queue, @Nullable LinkPosition position) {
    if (position == null || !position.isVerified() || queue.forkOffset() >= position.next()) {
      return Optional.empty();
    }
    String topic = queue.id().topic();
    MessageFilter filter = topicChecks.filterOf(topic, request.filters().getOrDefault(topic, ""));
    return new ForkVerifier(storage)
        .lastUnacknowledged(queue, it -> LinkFilters.isCopied(it, filter, peer.site()));
  }

  private Map<String, Map<String, String>> compactionOf(List<SourceQueue> queues) {
    return queues.stream()
        .map(it -> it.id().topic())
        .distinct()
        .flatMap(it -> topicManager.configured(it).stream())
        .filter(TopicAttributes::isCompacted)
        .collect(
            Collectors.toMap(
                TopicConfig::name, it -> TargetCompaction.settingsIn(it.attributes())));
  }

  private Map<QueueId, Long> replayOffsets(
      LinkPeer peer, List<SourceQueue> queues, Set<QueueId> ofReceiver) {
    replays.retainTopics(topicChecks::isCompacted);
    return queues.stream()
        .filter(it ->
            ofReceiver.contains(it.id())
                && replays.onDescribe(peer.site(), it.id(), it.bounds().min()))
        .collect(Collectors.toMap(SourceQueue::id, it -> it.bounds().min()));
  }

  private SourceQueue describe(
      LinkPeer peer,
      QueueId queue,
      @Nullable LinkPosition position,
      long forkOffset,
      boolean restarted) {
    MessageLog log = storage.log();
    long start =
        position != null && position.state() == LinkPosition.State.RESUMING
            ? log.offsetAt(queue, position.resumeFromMs())
            : outbound.acknowledgedOffset(peer.site(), queue);
    QueueBounds bounds = log.bounds(queue);
    long localStart = Math.clamp(storage.archivedBelow(queue), bounds.min(), bounds.max());
    boolean unrecordedRestart = restarted && forkOffset < 0;
    Comparison comparison =
        position == null ? Comparison.UNAVAILABLE : compare(position, unrecordedRestart);
    return new SourceQueue(
        queue,
        new QueueBounds(localStart, bounds.max()),
        position != null && needsUnrecordedFork(position, comparison, bounds, unrecordedRestart)
            ? incarnations.endAtOpeningBefore(queue, position.next())
            : forkOffset,
        comparison,
        Math.min(start, bounds.max()));
  }

  /**
   * Whether the position is lost, and the restored store dates from before the queue was linked.
   */
  private static boolean needsUnrecordedFork(
      LinkPosition position, Comparison comparison, QueueBounds bounds, boolean unrecordedRestart) {
    return (unrecordedRestart || position.state() == LinkPosition.State.UNVERIFIED)
        && (comparison == Comparison.DIFFERS || position.next() > bounds.max());
  }

  private Map<String, String> refusals(LinkPeer peer, List<String> topics) {
    Map<String, String> refusals = new TreeMap<>();
    int queues = 0;
    for (String topic : topics) {
      try {
        topicChecks.requireReadable(peer, topic);
        queues += topicManager.queueCount(topic);
        if (queues > LinkLimits.MAX_QUEUES) {
          refusals.put(
              topic,
              "the link would have more than "
                  + LinkLimits.MAX_QUEUES
                  + " queues. Link fewer topics.");
        }
      } catch (BrokerException e) {
        refusals.put(topic, e.describe());
      }
    }
    return refusals;
  }

  private static long forkOffset(Map<String, List<Long>> endsByTopic, QueueId queue) {
    List<Long> ends = endsByTopic.get(queue.topic());
    if (ends == null) {
      return -1;
    }
    return queue.queue() < ends.size() ? ends.get(queue.queue()) : 0;
  }

  /**
   * An unreadable message counts as a deleted one, unless only its fingerprint can confirm the
   * position.
   */
  private Comparison compare(LinkPosition position, boolean unrecordedRestart) {
    try {
      return compare(position.source(), position.last());
    } catch (StorageException e) {
      if (position.isVerified()
          ? unrecordedRestart
          : position.state() == LinkPosition.State.UNVERIFIED) {
        throw e;
      }
      UnreadableQueues.requireOnlyQueueFailed(
          storage, position.source(), position.last().offset(), e);
      return Comparison.UNAVAILABLE;
    }
  }

  private Comparison compare(QueueId queue, MessageFingerprint expected) {
    if (expected.offset() < 0) {
      return Comparison.UNAVAILABLE;
    }
    return MessageLookups.at(storage.log(), queue, expected.offset())
        .map(MessageFingerprint::of)
        .map(found -> found.equals(expected) ? Comparison.MATCHES : Comparison.DIFFERS)
        .orElse(Comparison.UNAVAILABLE);
  }

  LinkBatch read(LinkPeer peer, ReadRequest request) {
    if (request.incarnationId() != incarnations.currentId()) {
      throw LinkEndpoint.staleSession("the source has restarted");
    }
    long deadlineMs = time.steadyMs() + request.waitMs();
    List<String> topicNames =
        request.topics().stream().map(ReadRequest.TopicCursors::topic).toList();
    try (var waiter = waiters.register(new WaitingRead(peer.site(), topicNames))) {
      for (boolean first = true; ; first = false) {
        waiter.reset();
        List<BatchAssembler.Backlog> backlogs = backlogs(peer, request, first);
        boolean throttled =
            backlogs.removeIf(
                it -> !quotas.mayDeliver(peer.permissions().user(), it.queue().topic()));
        if (!backlogs.isEmpty()) {
          return memory.run(
              request.maxBytes(),
              () ->
                  newAssembler
                      .apply(peer, request.maxBytes())
                      .assemble(backlogs, request.sequence()));
        }
        long leftMs = deadlineMs - time.steadyMs();
        if (leftMs <= 0 || !(waiter.await(throttled ? QUOTA_POLL_MS : leftMs) || throttled)) {
          return LinkBatch.EMPTY;
        }
      }
    } catch (InterruptedException e) {
      throw LinkEndpoint.interrupted(e);
    }
  }

  /**
   * Returns the requested queues that have messages to copy. Every call checks the permissions,
   * because a site may lose a permission while its read waits.
   */
  private List<BatchAssembler.Backlog> backlogs(
      LinkPeer peer, ReadRequest request, boolean acknowledge) {
    admissionControl.checkOpen();
    List<BatchAssembler.Backlog> backlogs = new ArrayList<>();
    for (ReadRequest.TopicCursors topic : request.topics()) {
      requireUnchanged(peer, topic);
      MessageFilter filter = topicChecks.filterOf(topic.topic(), topic.filter());
      for (ReadRequest.Cursor cursor : topic.cursors()) {
        QueueId queue = new QueueId(topic.topic(), cursor.queue());
        QueueBounds bounds = storage.log().bounds(queue);
        if (cursor.offset() > bounds.max()) {
          throw LinkEndpoint.staleSession("the position in " + queue + " is beyond the end");
        }
        replays.onRead(peer.site(), queue, cursor.offset());
        if (acknowledge) {
          if (cursor.offset() == bounds.min()
              && cursor.offset() < outbound.acknowledgedOffset(peer.site(), queue)) {
            // The site copies the whole queue again, so earlier compaction leaves no gap.
            outbound.gapsOf(peer.site()).onLinked(queue);
          }
          outbound.acknowledge(peer.site(), queue, cursor.offset());
        }
        if (!cursor.paused() && cursor.offset() < bounds.max()) {
          backlogs.add(new BatchAssembler.Backlog(queue, cursor.offset(), bounds, filter));
        }
      }
    }
    return backlogs;
  }

  /**
   * Ends the session if the topic is no longer readable or its linked queues have changed. The next
   * session reports an unreadable topic as refused, and continues with the other topics.
   */
  private void requireUnchanged(LinkPeer peer, ReadRequest.TopicCursors topic) {
    try {
      topicChecks.requireReadable(peer, topic.topic());
    } catch (BrokerException e) {
      throw LinkEndpoint.staleSession(e.describe());
    }
    if (topicManager.queueCount(topic.topic()) != topic.queueCount()
        || (topic.queueCount() > 0 && !outbound.isActive(peer.site(), topic.topic()))) {
      throw LinkEndpoint.staleSession(
          "the linked queues of topic " + topic.topic() + " have changed");
    }
  }

  void checkOpen() {
    admissionControl.checkOpen();
  }
}
