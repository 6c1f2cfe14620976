package io.escrowmq.broker.operating;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.consuming.PullService;
import io.escrowmq.broker.letters.FailedMessages;
import io.escrowmq.broker.members.MembershipService;
import io.escrowmq.broker.offsets.BrokerOffsetService;
import io.escrowmq.broker.offsets.ClusterReaders;
import io.escrowmq.broker.offsets.GroupCursor;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.offsets.PopDeliveryStatus;
import io.escrowmq.broker.offsets.PopSnapshot;
import io.escrowmq.broker.offsets.SkipRequest;
import io.escrowmq.broker.pop.ConsumeModeResolver;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.sending.RedeliveryService;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.GroupStartPosition;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reports the status of consumer groups, previews their resets, pauses them, and skips the messages
 * that block them. Thread-safe.
 */
final class BrokerGroupAdmin implements GroupAdmin {

  private final BlockStorage storage;
  private final TimeSource time;
  private final TopicManager topicManager;
  private final MembershipService.Registry registry;
  private final PullService pulls;
  private final FailedMessages failed;
  private final BrokerGroupDirectory.StoredProgress progress;
  private final GroupCursors cursors;
  private final ClusterReaders cluster;
  private final WaitingKeyAdmin keys;
  private final Consumer<String> requireChangeable;

  BrokerGroupAdmin(
      BlockStorage storage,
      TimeSource time,
      TopicManager topicManager,
      MembershipService.Registry registry,
      PullService pulls,
      FailedMessages failed,
      BrokerGroupDirectory.StoredProgress progress,
      GroupCursors cursors,
      ClusterReaders cluster,
      RedeliveryService redelivery,
      Consumer<String> requireChangeable) {
    this.storage = storage;
    this.time = time;
    this.topicManager = topicManager;
    this.registry = registry;
    this.pulls = pulls;
    this.failed = failed;
    this.progress = progress;
    this.cursors = cursors;
    this.cluster = cluster;
    this.keys = new WaitingKeyAdmin(storage, time, cursors, pulls.recorded(), failed, redelivery);
    this.requireChangeable = requireChangeable;
  }

  @Override
  public GroupStatus status(String group) {
    return statusesOf(List.of(group)).getFirst();
  }

  @Override
  public List<GroupStatus> statusesOf(List<String> groups) {
    Map<String, Map<QueueId, Long>> offsets = new LinkedHashMap<>();
    groups.forEach(group -> offsets.put(group, progress.of(group)));
    return BrokerExceptions.translate(() ->
        read(offsets, calculator(Optional.of(groups)), _ -> true, cluster.topicsByGroup(false)));
  }

  @Override
  public List<GroupStatus> statuses() {
    return readAll(progress.all(), Optional.empty(), _ -> true);
  }

  @Override
  public List<GroupStatus> statusesIn(String topic) {
    Map<String, Map<QueueId, Long>> offsets = progress.ofTopic(topic);
    return readAll(offsets, Optional.of(offsets.keySet()), topic::equals).stream()
        .filter(it -> !it.queues().isEmpty())
        .toList();
  }

  @Override
  public List<ResetEffect> previewReset(String group, Map<QueueId, Long> offsets) {
    requireChangeable.accept(group);
    return BrokerExceptions.translate(() -> {
      Map<QueueId, Long> current =
          withUnpolled(group, progress.of(group), cluster.topicsByGroup(false));
      LagCalculator calculator = calculator(Optional.of(List.of(group)));
      offsets.forEach((queue, to) -> requireInQueue(queue, calculator.bounds(queue), to));
      Map<QueueId, Set<Long>> retried = failed.resetter().preview(group, offsets);
      Map<QueueId, Set<Long>> handled = failed.resetter().previewHandled(group, offsets);
      return new TreeMap<>(offsets)
          .entrySet().stream()
              .map(it ->
                  calculator.resetEffect(
                      group,
                      current,
                      it.getKey(),
                      it.getValue(),
                      retried.getOrDefault(it.getKey(), Set.of()),
                      handled.getOrDefault(it.getKey(), Set.of()).size()))
              .toList();
    });
  }

  @Override
  public void resetWithHandled(String group, Map<QueueId, Long> offsets) {
    if (offsets.keySet().stream().anyMatch(it -> TopicNames.isRetry(it.topic()))) {
      throw BrokerExceptions.invalidParameter(
          "a reset of a retry topic cannot include handled messages",
          "Reset the messages' original topic, or use './mq dead-letter resend --handled'.");
    }
    progress.move(group, offsets, true);
  }

  @Override
  public boolean skip(String group, QueueId queue, long offset, boolean preview) {
    requireChangeable.accept(group);
    BrokerOffsetService.check(topicManager, group, queue, offset);
    return BrokerExceptions.translate(() ->
        keys.skip(group, queue, offset, preview)
            .orElseGet(() -> skipIfFirst(group, queue, offset, preview)));
  }

  @Override
  public boolean retry(String group, QueueId queue, long offset, boolean preview) {
    requireChangeable.accept(group);
    BrokerOffsetService.check(topicManager, group, queue, offset);
    return BrokerExceptions.translate(() -> keys.retry(group, queue, offset, preview));
  }

  @Override
  public WaitingKeyPage waitingKeys(String group, String after, int limit) {
    return BrokerExceptions.translate(
        () -> keys.page(group, progress.of(group).keySet(), after, Math.max(1, limit)));
  }

  /** The dead letter, the offset, the history and the audit record are one batch. */
  private boolean skipIfFirst(String group, QueueId queue, long offset, boolean preview) {
    long committed = cursors.find(group, queue).orElse(0);
    PopSnapshot.Backlog backlog = backlog(group, queue, committed);
    Optional<Message> first =
        firstUnfinished(queue, backlog).filter(it -> it.queueOffset() == offset);
    if (first.isEmpty() || preview) {
      return first.isPresent();
    }
    SkipRequest request = keys.skipOf(group, first.get(), committed, backlog.cursor());
    if (PopDeliveryStatus.isPulled(storage, group, queue) || isPopped(group, queue, committed)) {
      return pulls.popping().skip(group, queue, request);
    }
    Map<QueueId, Long> next = Map.of(queue, offset + 1);
    boolean skipped = cursors.skip(group, queue, committed, offset, request.rows());
    if (skipped) {
      pulls.afterReset(group, next);
      progress.announce(group, queue.topic(), next);
    }
    return skipped;
  }

  /** POP rows that disagree with the committed offset are obsolete. */
  private PopSnapshot.Backlog backlog(String group, QueueId queue, long committed) {
    return cursors
        .popSnapshot(Optional.of(List.of(group)))
        .of(group, queue)
        .filter(it -> it.unacknowledged().firstKey() == committed)
        .orElseGet(() -> new PopSnapshot.Backlog(committed, new TreeMap<>()));
  }

  /** The lease of a deleted message can keep the committed offset before acknowledged messages. */
  private Optional<Message> firstUnfinished(QueueId queue, PopSnapshot.Backlog backlog) {
    long from = storage.log().bounds(queue).min();
    while (true) {
      long unfinished =
          Objects.requireNonNullElse(
              backlog.unacknowledged().ceilingKey(from), Math.max(from, backlog.cursor()));
      Optional<Message> next =
          MessageLookups.firstFrom(storage.log(), queue, unfinished, Message::copy);
      if (next.isEmpty() || next.get().queueOffset() == unfinished) {
        return next;
      }
      from = next.get().queueOffset();
    }
  }

  /** In a group with both modes, the mode that has the message must skip it. */
  private boolean isPopped(String group, QueueId queue, long committed) {
    GroupCursor cursor = cursors.of(group, queue);
    return !cursor.hasPulledMessages(committed)
        && (cursor.excludesMember()
            || new ConsumeModeResolver(storage, topicManager, cursors, registry.consumers())
                .pops(group, queue.topic()));
  }

  @Override
  public void deleteOffsets(String group, String topic, boolean preview) {
    requireChangeable.accept(group);
    if (TopicNames.isRetryOf(group, topic) || isReading(group, topic)) {
      throw BrokerExceptions.illegalOperation(
          "group " + group + " still reads topic " + topic,
          "Stop the consumers of that topic, and repeat the request after a minute. A group always reads its retry topics.");
    }
    if (!preview) {
      BrokerExceptions.run(() -> {
        failed.beforeHandlerChange(group, topic::equals);
        cursors.delete(group, topic::equals);
        cluster.expire();
      });
    }
  }

  private boolean isReading(String group, String topic) {
    return registry.consumers().modes().activeTopics(group).contains(topic)
        || registry.consumers().all(group).stream()
            .flatMap(it -> it.membership().subscriptions().stream())
            .anyMatch(it -> it.topic().equals(topic));
  }

  @Override
  public void setPaused(String group, boolean paused) {
    requireChangeable.accept(group);
    registry.table().require(group);
    BrokerExceptions.run(() -> registry.table().pauses().set(group, paused));
    if (!paused) {
      pulls.resumed(group);
    }
  }

  @Override
  public void ensureExists(String group) {
    TopicNames.checkGroup(group);
    BrokerExceptions.run(() -> registry.table().putIfAbsent(group, topicManager));
  }

  @Override
  public DeletionEffect previewDeletion(String group) {
    requireChangeable.accept(group);
    GroupStatus status = status(group);
    long unread =
        status.queues().stream()
            .filter(it -> !TopicNames.isRetryOf(group, it.queue().topic()))
            .mapToLong(QueueStatus::lag)
            .sum();
    long deadLetters =
        BrokerExceptions.translate(() ->
            topicManager.readQueues(TopicNames.deadLetterOf(group)).stream()
                .mapToLong(queue -> failed.countOpen(queue, storage.log().bounds(queue)).count())
                .sum());
    Set<String> topicsInFlight =
        status.queues().stream()
            .filter(it -> it.inFlight() > 0)
            .map(it -> it.queue().topic())
            .map(it -> TopicNames.isPopRetry(it) ? TopicNames.poppedTopicOf(it) : it)
            .collect(Collectors.toSet());
    boolean unstarted =
        status.queues().stream().allMatch(it -> it.lag() >= it.bounds().size())
            && !registry.consumers().useOf(group, Set.of()).busy();
    return new DeletionEffect(
        deadLetters,
        status.lag() - unread,
        unread,
        registry.consumers().useOf(group, topicsInFlight),
        unstarted);
  }

  private static void requireInQueue(QueueId queue, QueueBounds bounds, long offset) {
    if (offset < bounds.min() || offset > bounds.max()) {
      throw BrokerExceptions.invalidParameter(
          "queue %s of topic %s has no offset %s".formatted(queue.queue(), queue.topic(), offset),
          "Use an offset from " + bounds.min() + " to " + bounds.max() + ".");
    }
  }

  private List<GroupStatus> readAll(
      Map<String, Map<QueueId, Long>> committed,
      Optional<Collection<String>> popGroups,
      Predicate<String> topics) {
    Map<String, Map<QueueId, Long>> offsets = new TreeMap<>(committed);
    registry.table().list().forEach(group -> offsets.putIfAbsent(group.name(), Map.of()));
    return BrokerExceptions.translate(
        () -> read(offsets, calculator(popGroups), topics, cluster.topicsByGroup(true)));
  }

  private List<GroupStatus> read(
      Map<String, Map<QueueId, Long>> offsets,
      LagCalculator calculator,
      Predicate<String> topics,
      Map<String, Set<String>> elsewhere) {
    Map<String, Long> waiting = progress.waitingForRetry();
    List<GroupStatus> statuses = new ArrayList<>();
    offsets.forEach((group, own) -> {
      List<QueueStatus> queues =
          calculator.queues(group, withUnpolled(group, own, elsewhere), topics);
      statuses.add(
          new GroupStatus(
              group,
              registry.table().pauses().since(group),
              registry.consumers().outages().of(group),
              registry.consumers().isActive(group),
              waiting.getOrDefault(group, 0L),
              queues,
              pulls.resizeGate().waitsOf(group),
              registry.consumers().popDrops().isReported(group),
              registry.consumers().popDrops().lastAtMs(group)));
    });
    return statuses;
  }

  /**
   * Adds the offsets at which the group will start in the topics that it reads on other shards, and
   * has not polled here.
   */
  private Map<QueueId, Long> withUnpolled(
      String group, Map<QueueId, Long> own, Map<String, Set<String>> elsewhere) {
    if (!elsewhere.containsKey(group)) {
      return own;
    }
    Set<String> unpolled = new HashSet<>(elsewhere.get(group));
    own.keySet().forEach(it -> unpolled.remove(it.topic()));
    unpolled.removeIf(it -> TopicNames.isRetry(it) || TopicNames.isRepartitionTopic(it));
    Map<QueueId, Long> all = new HashMap<>(own);
    for (String topic : unpolled) {
      GroupStartPosition start =
          registry.table().startPosition(group, topic).orElse(GroupStartPosition.OLDEST);
      topicManager.readQueues(topic).forEach(it -> all.put(it, start.in(storage.log(), it)));
    }
    return all;
  }

  private LagCalculator calculator(Optional<Collection<String>> popGroups) {
    return new LagCalculator(
        storage,
        time,
        topicManager,
        cursors,
        registry.consumers(),
        pulls.locks(),
        failed,
        cursors.popSnapshot(popGroups));
  }
}
