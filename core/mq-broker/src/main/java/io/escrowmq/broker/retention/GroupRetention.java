package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.letters.FailedMessages;
import io.escrowmq.broker.members.MembershipService;
import io.escrowmq.broker.messages.MessageStateMachine;
import io.escrowmq.broker.offsets.ClusterReaders;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.recovery.QueueQuarantineRow;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.GroupTopic;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.runtime.QueueMessages;
import io.escrowmq.broker.sagas.SagaEngine;
import io.escrowmq.broker.settings.RetentionRules;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.broker.topics.GroupStartPosition;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Finds the expiring messages that readers still need: the unfinished messages, retries and open
 * dead letters of groups that keep them, the messages that a device session or the saga engine has
 * not read or a replay quarantines, and those that wait for a {@linkplain FirstGroupRule first
 * group}. Any other group keeps the retries and dead letters whose originals may still be stored,
 * or for which messages wait. Callers let a topic's own limits take precedence, except over {@link
 * #firstAwaitedCopy}. Thread-safe; blocks.
 */
public final class GroupRetention {

  private final BlockStorage storage;
  private final TopicManager topics;
  private final MembershipService.Registry registry;
  private final GroupCursors offsets;
  private final FailedMessages failed;
  private final Function<Set<QueueId>, Map<QueueId, Long>> keptByDevices;
  private final RetentionRules rules;
  private final ClusterReaders cluster;
  private final FirstGroupRule firstGroup;
  private Set<GroupTopic> missingInLastPass = Set.of();

  public GroupRetention(
      BlockStorage storage,
      TopicManager topics,
      MembershipService.Registry registry,
      GroupCursors offsets,
      FailedMessages failed,
      Function<Set<QueueId>, Map<QueueId, Long>> keptByDevices,
      RetentionRules rules,
      BrokerRuntime runtime) {
    this.storage = storage;
    this.topics = topics;
    this.registry = registry;
    this.offsets = offsets;
    this.failed = failed;
    this.keptByDevices = keptByDevices;
    this.rules = rules;
    this.firstGroup = new FirstGroupRule(storage, topics, runtime.time());
    this.cluster =
        new ClusterReaders(runtime.peers(), runtime.time(), ClusterReaders.MAX_AGE_FOR_RETENTION);
  }

  /**
   * Gives a keeping group start offsets in the topics that it has read only on other shards.
   * Without offsets, the kept messages would not count as lag, and a returning consumer could start
   * behind them as the member of a new group. Only one thread may call this method.
   *
   * <p>Stores the offsets that were also missing in the previous pass. The delay lets a new group's
   * members, and a deletion of offsets, reach all shards first.
   */
  void startKeepingGroups() {
    Set<String> keeping = registry.table().keepingUnfinished();
    if (!missingInLastPass.isEmpty()) {
      cluster.refresh();
    }
    Set<GroupTopic> missing = keeping.isEmpty() ? Set.of() : findMissing(keeping);
    missing.stream().filter(missingInLastPass::contains).forEach(this::start);
    missingInLastPass = missing;
  }

  private Set<GroupTopic> findMissing(Set<String> keeping) {
    Set<GroupTopic> missing = new HashSet<>();
    topics.list().stream()
        .map(TopicConfig::name)
        .filter(topic -> !TopicNames.isRetry(topic))
        .forEach(topic ->
            cluster.groupsOf(topic).stream()
                .filter(it -> keeping.contains(it) && !it.startsWith(LinkServices.GROUP_PREFIX))
                .forEach(group -> missing.add(new GroupTopic(group, topic))));
    if (!missing.isEmpty()) {
      offsets
          .inTopics(missing.stream().map(GroupTopic::topic).collect(Collectors.toSet()))
          .forEach((group, own) ->
              own.keySet().forEach(it -> missing.remove(new GroupTopic(group, it.topic()))));
    }
    return missing;
  }

  private void start(GroupTopic reader) {
    GroupStartPosition position =
        registry
            .table()
            .startPosition(reader.group(), reader.topic())
            .orElse(GroupStartPosition.OLDEST);
    Map<QueueId, Long> first =
        topics.readQueues(reader.topic()).stream()
            .collect(Collectors.toMap(it -> it, it -> position.in(storage.log(), it)));
    offsets.initialize(reader.group(), reader.topic(), first);
  }

  /**
   * Returns the first needed offset of each queue in which a deletion would include needed
   * messages.
   *
   * @param expiringBelow for each queue, the exclusive end offset of the planned deletion
   */
  Map<QueueId, Long> neededFrom(Map<QueueId, Long> expiringBelow) {
    return neededFrom(expiringBelow, _ -> Map.of());
  }

  /**
   * Like {@link #neededFrom(Map)}, with finished messages.
   *
   * @param forReplays see {@link ReplayRetention#keptFrom}
   */
  Map<QueueId, Long> neededFrom(
      Map<QueueId, Long> expiringBelow, UnaryOperator<Map<QueueId, Long>> forReplays) {
    Map<QueueId, Long> deletedBelow = new HashMap<>(expiringBelow);
    deletedBelow
        .entrySet()
        .removeIf(it -> it.getValue() <= storage.log().bounds(it.getKey()).min());
    if (deletedBelow.isEmpty()) {
      return Map.of();
    }
    boolean full = rules.deletesUnreadNow(storage);
    spareUnread(deletedBelow, full);
    deletedBelow.replaceAll((queue, end) ->
        !full && topics.isSagaTopic(queue.topic())
            ? Math.min(end, SagaEngine.readUntil(storage.tables()))
            : end);
    QueueQuarantineRow.neededOffsets(storage.tables())
        .forEach(
            (queue, held) -> deletedBelow.computeIfPresent(queue, (_, end) -> Math.min(end, held)));
    forReplays.apply(deletedBelow).forEach((queue, it) -> deletedBelow.merge(queue, it, Math::min));
    // A copy may be deleted together with its original. If the original is itself a copy, whose
    // deletion is not decided yet, the copy waits for the next pass.
    Map<QueueId, Long> ofOriginals = new HashMap<>(deletedBelow);
    ofOriginals.keySet().removeIf(it -> MessageOrigin.isRetryOrDeadLetter(it.topic()));
    Map<String, Long> cache = new HashMap<>();
    ToLongFunction<String> oldestMs =
        topic -> cache.computeIfAbsent(topic, _ -> oldestRemainingMs(topic, ofOriginals));
    deletedBelow.replaceAll((queue, end) ->
        ofOriginals.containsKey(queue) ? end : firstNeededCopy(queue, end, oldestMs));
    deletedBelow.entrySet().removeIf(it -> it.getValue().equals(expiringBelow.get(it.getKey())));
    return deletedBelow;
  }

  /** Lowers each offset to that of the slowest reader. A POP offset stays below all leases. */
  private void spareUnread(Map<QueueId, Long> deletedBelow, boolean full) {
    Set<String> names =
        deletedBelow.keySet().stream().map(QueueId::topic).collect(Collectors.toSet());
    TopicReaders readers = TopicReaders.of(names, registry, offsets.inTopics(names), cluster);
    Predicate<String> keeps =
        group -> !full || GroupRetentionPolicy.insists(registry.table().stored(group));
    Map<QueueId, Long> devices =
        full ? Map.of() : keptByDevices.apply(Set.copyOf(deletedBelow.keySet()));
    // Any group may have offsets on a shard that cannot be read.
    boolean unknown =
        !cluster.knowsAllShards() && registry.table().keepingUnfinished().stream().anyMatch(keeps);
    Set<String> waiting = full ? Set.of() : awaitingFirstGroup(names, readers, devices.keySet());
    deletedBelow.replaceAll((queue, end) -> {
      if (unknown || waiting.contains(queue.topic())) {
        return 0L;
      }
      return readers.keepersOf(queue.topic()).entrySet().stream()
          .filter(it -> keeps.test(it.getKey()))
          .mapToLong(it -> it.getValue().getOrDefault(queue, 0L))
          .reduce(Math.min(end, devices.getOrDefault(queue, end)), Math::min);
    });
  }

  private Set<String> awaitingFirstGroup(
      Set<String> names, TopicReaders readers, Set<QueueId> readByDevices) {
    Set<String> ofDevices = readByDevices.stream().map(QueueId::topic).collect(Collectors.toSet());
    return names.stream()
        .filter(it ->
            firstGroup.waits(
                it, !readers.keepersOf(it).isEmpty(), readers.hasAny(it) || ofDevices.contains(it)))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the offset of the queue's first dead letter or resend for which messages wait, but at
   * most {@code end}. Without that copy, the key would continue and leave out a message.
   */
  long firstAwaitedCopy(QueueId queue, long end) {
    if (!MessageOrigin.isRetryOrDeadLetter(queue.topic())) {
      return end;
    }
    String group = TopicNames.groupOf(queue.topic());
    return offsets.deadKeys().groups().containsKey(group)
        ? firstUnfinished(queue, end, copy -> offsets.deadKeys().blocksMessages(group, copy))
        : end;
  }

  /** Returns the first needed offset of a retry or dead-letter queue, but at most {@code end}. */
  private long firstNeededCopy(QueueId queue, long end, ToLongFunction<String> oldestMs) {
    String group = TopicNames.groupOf(queue.topic());
    boolean keeps = registry.table().keepsUnfinished(group);
    // Times are compared instead of offsets, because a copy that a client sends names only the
    // topic of its original.
    Predicate<Message> needed =
        copy ->
            keeps
                || offsets.deadKeys().blocksMessages(group, copy)
                || MessageOrigin.all(copy).stream()
                    .anyMatch(it ->
                        !it.equals(queue.topic())
                            && oldestMs.applyAsLong(it) <= copy.storeTimeMs());
    return firstUnfinished(queue, end, needed);
  }

  private long firstUnfinished(QueueId queue, long end, Predicate<Message> needed) {
    String group = TopicNames.groupOf(queue.topic());
    try {
      long from = TopicNames.isRetry(queue.topic()) ? offsets.find(group, queue).orElse(0) : 0;
      return firstUnhandled(queue, from, end, needed);
    } catch (StorageException.Unavailable e) {
      if (storage.archive().defaultMaxAge(queue.topic()).isEmpty()) {
        throw e;
      }
      return 0; // An outage of the archive's bucket must not stop the retention of other queues.
    }
  }

  private long firstUnhandled(QueueId queue, long from, long end, Predicate<Message> needed) {
    List<Message> page = QueueMessages.page(storage.log(), queue, from, end);
    while (!page.isEmpty()) {
      QueueBounds range =
          new QueueBounds(page.getFirst().queueOffset(), page.getLast().queueOffset() + 1);
      var closed = failed.closedIn(queue, range);
      closed.values().removeIf(MessageStateMachine.LetterState::isReplaying);
      for (Message copy : page) {
        if (!closed.containsKey(copy.queueOffset()) && needed.test(copy)) {
          return copy.queueOffset();
        }
      }
      page = QueueMessages.page(storage.log(), queue, range.max(), end);
    }
    return end;
  }

  /** Returns a lower bound of the store times that a topic has after the deletion. */
  private long oldestRemainingMs(String topic, Map<QueueId, Long> deletedBelow) {
    return topics.storedQueues().of(topic).stream()
        .mapToLong(queue -> firstStoreMs(queue, deletedBelow.getOrDefault(queue, 0L)))
        .reduce(Long.MAX_VALUE, Math::min);
  }

  private long firstStoreMs(QueueId queue, long from) {
    QueueBounds bounds = storage.log().bounds(queue);
    long first = Math.max(from, bounds.min());
    if (first >= bounds.max()) {
      return Long.MAX_VALUE;
    }
    return storage
        .archive()
        .estimatedStoreMs(queue, first)
        .orElseGet(() ->
            MessageLookups.firstFrom(storage.log(), queue, first, Message::storeTimeMs).orElse(0L));
  }
}
