package io.escrowmq.broker.operating;

import static io.escrowmq.broker.offsets.WaitingKey.BLOCKED_AFTER_MS;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.consuming.QueueLocks;
import io.escrowmq.broker.letters.FailedMessages;
import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.offsets.GroupCursor.LastRead;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.offsets.PopSnapshot;
import io.escrowmq.broker.offsets.PopSnapshot.Backlog;
import io.escrowmq.broker.offsets.PopSnapshot.Unacknowledged;
import io.escrowmq.broker.offsets.WaitingKeySummary;
import io.escrowmq.broker.operating.QueueStatus.Blocker;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Computes the lag of groups in every consumption mode. An instance serves one query, and reads the
 * bounds of each queue once. Blocks; not thread-safe.
 */
final class LagCalculator {

  /** A client that is not a member owns a queue for this long after its last pull. */
  private static final long OWNER_TIMEOUT_MS = 60_000;

  private final Map<QueueId, QueueBounds> bounds = new HashMap<>();
  private final BlockStorage storage;
  private final TimeSource time;
  private final TopicManager topicManager;
  private final GroupCursors cursors;
  private final ConsumerGroups consumers;
  private final QueueLocks locks;
  private final FailedMessages failed;
  private final PopSnapshot pops;

  LagCalculator(
      BlockStorage storage,
      TimeSource time,
      TopicManager topicManager,
      GroupCursors cursors,
      ConsumerGroups consumers,
      QueueLocks locks,
      FailedMessages failed,
      PopSnapshot pops) {
    this.storage = storage;
    this.time = time;
    this.topicManager = topicManager;
    this.cursors = cursors;
    this.consumers = consumers;
    this.locks = locks;
    this.failed = failed;
    this.pops = pops;
  }

  /** See {@link GroupStatus#queues}. */
  List<QueueStatus> queues(String group, Map<QueueId, Long> offsets, Predicate<String> wanted) {
    Set<String> started = offsets.keySet().stream().map(QueueId::topic).collect(Collectors.toSet());
    Set<String> topics = new TreeSet<>(started);
    topics.add(TopicNames.retryOf(group));
    Map<String, String> clientIds = new HashMap<>();
    for (GroupDirectory.Consumer member : consumers.all(group)) {
      clientIds.put(member.connection().id(), member.clientId());
      // Pull consumers that never commit, and broadcasting members, store their offsets themselves.
      if (member.membership().model() == Heartbeat.MessageModel.CLUSTERING
          && member.membership().type() != Heartbeat.ConsumeType.ACTIVELY) {
        member.membership().subscriptions().forEach(it -> topics.add(it.topic()));
      }
    }
    topics.removeIf(wanted.negate());
    List<QueueStatus> statuses = new ArrayList<>();
    for (String topic : topics) {
      TopicConfig config = topicManager.find(topic);
      for (int number = 0; config != null && number < config.readQueues(); number++) {
        QueueId queue = new QueueId(topic, number);
        if (started.contains(topic) || bounds(queue).size() > 0) {
          statuses.add(status(group, queue, offsets, clientIds));
        }
      }
    }
    return statuses;
  }

  GroupAdmin.ResetEffect resetEffect(
      String group,
      Map<QueueId, Long> offsets,
      QueueId queue,
      long to,
      Set<Long> retried,
      long handled) {
    long offset = offsetIn(offsets, queue);
    Backlog backlog = backlog(group, queue, offset);
    // A message that waits in a retry topic is unconsumed, although the group has passed it
    // or compaction has removed it.
    List<Long> passed =
        retried.stream()
            .filter(it -> !backlog.unacknowledged().containsKey(it))
            .filter(it -> it < backlog.cursor() || countFrom(queue, it) == countFrom(queue, it + 1))
            .toList();
    long remaining =
        lagFrom(group, queue, backlog, to) + passed.stream().filter(it -> it >= to).count();
    // The reset has yet to record some of the handled messages, or to release them.
    long unrecorded =
        TopicNames.isRetry(queue.topic()) ? 0 : handled - cancelledFrom(group, queue, to);
    return new GroupAdmin.ResetEffect(
        queue,
        Math.clamp(offset, bounds(queue).min(), bounds(queue).max()),
        to,
        Math.max(
            0, countFrom(queue, to) - cancelledFrom(group, queue, to) - remaining - unrecorded),
        lagFrom(group, queue, backlog, offset) + passed.size() - remaining,
        handled);
  }

  QueueBounds bounds(QueueId queue) {
    return bounds.computeIfAbsent(queue, storage.log()::bounds);
  }

  private long offsetIn(Map<QueueId, Long> offsets, QueueId queue) {
    return offsets.getOrDefault(queue, bounds(queue).min());
  }

  private QueueStatus status(
      String group, QueueId queue, Map<QueueId, Long> offsets, Map<String, String> clientIds) {
    QueueBounds range = bounds(queue);
    long offset = offsets.getOrDefault(queue, range.min());
    Optional<LastRead> read = cursors.lastRead(group, queue);
    if (read.isPresent() || pops.of(group, queue).isPresent()) {
      return statusWithDeliveries(group, queue, offset, read, clientIds);
    }
    long lag = storage.countFrom(queue, range, offset) - cancelledFrom(group, queue, offset);
    return new QueueStatus(
        queue,
        range,
        offset,
        lag,
        0,
        isRetryQueue(group, queue) ? lag : 0,
        locks.holder(group, queue),
        Optional.empty(),
        pops.keysOf(group, queue));
  }

  private static boolean isRetryQueue(String group, QueueId queue) {
    return TopicNames.isRetry(queue.topic()) && queue.topic().equals(TopicNames.retryOf(group));
  }

  private QueueStatus statusWithDeliveries(
      String group,
      QueueId queue,
      long offset,
      Optional<LastRead> read,
      Map<String, String> clientIds) {
    Backlog backlog = backlog(group, queue, offset);
    long lag = lagFrom(group, queue, backlog, offset);
    Collection<Unacknowledged> leased = backlog.unacknowledged().values();
    long inFlight = leased.stream().filter(Unacknowledged::inFlight).count();
    long failing = leased.stream().filter(it -> it.failures() > 0).count();
    WaitingKeySummary keys = pops.keysOf(group, queue);
    Optional<Blocker> ofKeys =
        Optional.ofNullable(backlog.unacknowledged().get(keys.firstOffset()))
            .filter(_ -> keys.stopsQueue())
            .map(it -> new Blocker(keys.firstOffset(), it.failures()));
    if (!leased.isEmpty() && !backlog.pulled()) {
      return new QueueStatus(
          queue,
          bounds(queue),
          offset,
          lag,
          inFlight,
          failing,
          read.map(it -> nameOf(it, clientIds)),
          read.filter(LastRead::orderedPop).flatMap(it -> popBlocker(backlog, it)).or(() -> ofKeys),
          keys);
    }
    Optional<LastRead> pull = read.filter(it -> isCurrentPull(group, queue, offset, it, clientIds));
    long position = backlog.cursor();
    long pulled =
        pull.map(it ->
                lagFrom(group, queue, backlog, position)
                    - lagFrom(group, queue, backlog, Math.max(position, it.pulledUntil())))
            .orElse(0L);
    Optional<String> holder = locks.holder(group, queue);
    return new QueueStatus(
        queue,
        bounds(queue),
        offset,
        lag,
        inFlight + pulled,
        isRetryQueue(group, queue) ? lag : failing,
        holder.or(() -> pull.map(it -> nameOf(it, clientIds))),
        pull.filter(_ -> leased.isEmpty() && holder.isPresent() && pulled > 0)
            .filter(it -> time.steadyMs() - it.progressMs() > BLOCKED_AFTER_MS)
            .map(_ -> new Blocker(offset, 0))
            .or(() -> ofKeys),
        keys);
  }

  private boolean isCurrentPull(
      String group, QueueId queue, long offset, LastRead read, Map<String, String> clientIds) {
    boolean member = clientIds.containsKey(read.connectionId());
    return (!consumers.modes().lastPopped(group, queue.topic())
            || (read.pulledUntil() > offset && member))
        && (member || (clientIds.isEmpty() && time.steadyMs() - read.readMs() < OWNER_TIMEOUT_MS));
  }

  private Optional<Blocker> popBlocker(Backlog backlog, LastRead read) {
    Map.Entry<Long, Unacknowledged> first = backlog.unacknowledged().firstEntry();
    Unacknowledged message = first.getValue();
    return message.failures() > 0 || time.steadyMs() - read.readMs() > BLOCKED_AFTER_MS
        ? Optional.of(new Blocker(first.getKey(), message.failures()))
        : Optional.empty();
  }

  /**
   * Returns the group's unconsumed offsets. POP rows that disagree with the committed offset are
   * obsolete, unless a reader or a popping group has written them between the two reads.
   */
  private Backlog backlog(String group, QueueId queue, long offset) {
    long first = Math.max(offset, bounds(queue).min());
    return pops.of(group, queue)
        .filter(it ->
            it.unacknowledged().firstKey() == offset
                || it.pulled()
                || consumers.modes().lastPopped(group, queue.topic()))
        .map(it -> {
          NavigableMap<Long, Unacknowledged> stored =
              new TreeMap<>(it.unacknowledged().tailMap(first));
          storage.removeCompacted(queue, stored.navigableKeySet());
          stored.keySet().removeIf(failed.cancelledIn(group, queue)::contains);
          return new Backlog(Math.max(first, it.cursor()), stored, it.waiting(), it.pulled());
        })
        .orElseGet(() -> new Backlog(first, Collections.emptyNavigableMap()));
  }

  /** Returns the number of unconsumed messages at or after an offset. */
  private long lagFrom(String group, QueueId queue, Backlog backlog, long offset) {
    long undelivered = Math.max(offset, backlog.cursor());
    // The offsets of the waiting messages are not in the snapshot.
    return backlog.unacknowledged().tailMap(offset).size()
        + Math.min(backlog.waiting(), undelivered - offset)
        + countFrom(queue, undelivered)
        - cancelledFrom(group, queue, undelivered);
  }

  private long cancelledFrom(String group, QueueId queue, long offset) {
    NavigableSet<Long> offsets = failed.cancelledIn(group, queue);
    return offsets.isEmpty()
        ? 0
        : offsets
            .subSet(
                Math.clamp(offset, bounds(queue).min(), bounds(queue).max()), bounds(queue).max())
            .size();
  }

  private long countFrom(QueueId queue, long offset) {
    return storage.countFrom(queue, bounds(queue), offset);
  }

  private static String nameOf(LastRead read, Map<String, String> clientIds) {
    return clientIds.getOrDefault(read.connectionId(), read.address().getHostString());
  }
}
