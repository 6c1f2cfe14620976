package io.escrowmq.links;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionGuard;
import io.escrowmq.spi.storage.TableRow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * The topics that other sites read from this broker. A site's positions are mirrored as the offsets
 * of its consumer group, so that a link has a lag like any group, and the rules for deleting unread
 * messages on a full disk apply to links too. Thread-safe.
 */
final class OutboundTopics {

  private static final String TABLE = "link-topics";
  private static final String GUARD_OWNER = "links";

  private final BrokerSettings settings;
  private final BlockStorage storage;
  private final TopicManager topicManager;
  private final GroupTable groups;
  private final GroupCursors cursors;
  private final LinkTables tables;
  private final Map<String, Map<String, LinkedTopic>> bySite = new ConcurrentHashMap<>();
  private final Map<String, Map<QueueId, Long>> acknowledged = new ConcurrentHashMap<>();

  /**
   * A topic that a site reads or has read.
   *
   * @param queues the highest number of queues that the topic had while linked
   * @param active whether the site still requests the topic
   * @param guarded whether retention must keep the messages that the site has not received
   */
  private record LinkedTopic(int queues, boolean active, boolean guarded) {}

  OutboundTopics(
      BrokerSettings settings,
      BlockStorage storage,
      TopicManager topicManager,
      GroupTable groups,
      GroupCursors cursors,
      LinkTables tables) {
    this.settings = settings;
    this.storage = storage;
    this.topicManager = topicManager;
    this.groups = groups;
    this.cursors = cursors;
    this.tables = tables;
  }

  static String groupOf(String site) {
    return LinkServices.GROUP_PREFIX + site;
  }

  /** Loads the rows, and returns the number of queues of each topic that was ever linked. */
  Map<String, Integer> load() {
    Map<String, Integer> queueCounts = new HashMap<>();
    for (TableRow row : tables.rows(TABLE, "")) {
      String[] key = row.key().asUtf8().split("@", 2);
      ByteReader in = LinkTables.valueOf(row);
      LinkedTopic topic = new LinkedTopic(in.count(), in.flag(), in.flag());
      topicsOf(key[0]).put(key[1], topic);
      queueCounts.merge(
          key[1], Math.max(topic.queues(), topicManager.queueCount(key[1])), Math::max);
    }
    return queueCounts;
  }

  private Map<String, LinkedTopic> topicsOf(String site) {
    return bySite.computeIfAbsent(site, _ -> new ConcurrentHashMap<>());
  }

  /**
   * Sets, for each receiving site, the topics whose messages retention must keep until the site has
   * copied them. All other topics lose that protection.
   */
  void guard(Map<String, List<String>> topicsBySite) {
    Set<String> before =
        bySite.keySet().stream().filter(this::isGuarded).collect(Collectors.toSet());
    boolean needed = topicsBySite.values().stream().anyMatch(it -> !it.isEmpty());
    if (needed && !storage.capabilities().contains(Capability.RETENTION_GUARD)) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "this storage engine cannot keep messages until a link has copied them",
          "Use one of the bundled engines, or remove the setting 'up'.");
    }
    if (needed == before.isEmpty()) {
      tables.write(
          List.of(
              needed ? RetentionGuard.require(GUARD_OWNER) : RetentionGuard.release(GUARD_OWNER)));
    }
    before.stream()
        .filter(site -> !topicsBySite.containsKey(site))
        .forEach(site -> replace(site, List.of(), Set.of(), false));
    topicsBySite.forEach((site, topics) -> replace(site, topics, Set.of(), true));
  }

  private boolean isGuarded(String site) {
    return topicsOf(site).values().stream().anyMatch(LinkedTopic::guarded);
  }

  boolean isActive(String site, String topic) {
    LinkedTopic linked = topicsOf(site).get(topic);
    return linked != null && linked.active();
  }

  /**
   * Records the topics that a site requests at the start of a session.
   *
   * @param started the topics in which the site has a position, even if the site was deleted here
   */
  void link(String site, List<String> topics, Set<String> started) {
    replace(site, topics, started, isGuarded(site));
  }

  private void replace(String site, List<String> topics, Set<String> started, boolean guarded) {
    Map<String, LinkedTopic> known = topicsOf(site);
    synchronized (known) {
      Map<String, LinkedTopic> changed = new HashMap<>();
      known.forEach((name, old) -> changed.put(name, new LinkedTopic(old.queues(), false, false)));
      for (String name : topics) {
        changed.merge(
            name,
            new LinkedTopic(topicManager.queueCount(name), true, guarded),
            (old, now) -> new LinkedTopic(Math.max(old.queues(), now.queues()), true, guarded));
      }
      changed.entrySet().removeAll(known.entrySet());
      if (changed.values().stream().anyMatch(it -> !it.active())) {
        cursors.delete(groupOf(site), topic -> !topics.contains(topic));
      }
      tables.write(
          changed.entrySet().stream().map(it -> row(site, it.getKey(), it.getValue())).toList());
      Set<String> added =
          topics.stream()
              .filter(it -> !isActive(site, it) && !started.contains(it))
              .collect(Collectors.toSet());
      known.putAll(changed);
      initializeGroup(site, added);
    }
  }

  private static Mutation row(String site, String name, LinkedTopic topic) {
    return LinkTables.put(
        TABLE,
        site + "@" + name,
        out -> out.number(topic.queues()).flag(topic.active()).flag(topic.guarded()));
  }

  private void initializeGroup(String site, Set<String> addedTopics) {
    List<QueueId> queues = queuesOf(site);
    if (!queues.isEmpty() && !groups.contains(groupOf(site))) {
      groups.put(GroupConfig.of(groupOf(site), 0), topicManager);
    }
    acknowledged.remove(site);
    Map<QueueId, Long> offsets = offsetsOf(site);
    queues.stream().filter(queue -> !offsets.containsKey(queue)).forEach(gapsOf(site)::onLinked);
    queues.stream()
        .filter(queue -> !offsets.containsKey(queue))
        .forEach(queue ->
            acknowledge(site, queue, startOffset(queue, addedTopics.contains(queue.topic()))));
  }

  /**
   * Returns the offset at which copying starts. A newly linked topic skips the messages that only
   * the archive has. A queue that appears later is copied from its first message.
   */
  private long startOffset(QueueId queue, boolean newlyLinked) {
    return Math.max(
        storage.log().bounds(queue).min(), newlyLinked ? storage.archivedBelow(queue) : 0);
  }

  /** Returns the queues that the site reads, in order. */
  List<QueueId> queuesOf(String site) {
    return topicsOf(site).entrySet().stream()
        .filter(it -> it.getValue().active())
        .map(Map.Entry::getKey)
        .sorted()
        .flatMap(topic -> topicManager.readQueues(topic).stream())
        .toList();
  }

  private Map<QueueId, Long> offsetsOf(String site) {
    return acknowledged.computeIfAbsent(
        site, _ -> new ConcurrentHashMap<>(cursors.all(groupOf(site))));
  }

  long acknowledgedOffset(String site, QueueId queue) {
    return offsetsOf(site).getOrDefault(queue, 0L);
  }

  void acknowledge(String site, QueueId queue, long offset) {
    if (!Objects.equals(offsetsOf(site).put(queue, offset), offset)) {
      cursors.commitAsync(groupOf(site), queue, offset);
    }
  }

  /**
   * Returns, for each given queue of a guarded topic, the first offset that retention must keep.
   */
  Map<QueueId, Long> keptFrom(Set<QueueId> queues) {
    Map<QueueId, Long> kept = new HashMap<>();
    for (String site : bySite.keySet().stream().filter(this::isGuarded).toList()) {
      for (QueueId queue : queues) {
        LinkedTopic topic = topicsOf(site).get(queue.topic());
        if (topic != null && topic.guarded()) {
          kept.merge(queue, acknowledgedOffset(site, queue), Math::min);
        }
      }
    }
    return kept.isEmpty() || settings.retention().deletesUnreadNow(storage) ? Map.of() : kept;
  }

  /**
   * Unlinks a site's topics and deletes the site's consumer group. Unless {@code forget} is set,
   * {@code IncarnationLog} continues to record the topics' end offsets at each start.
   */
  void remove(String site, boolean forget) {
    replace(site, List.of(), Set.of(), false);
    String group = groupOf(site);
    if (groups.contains(group)) {
      topicManager.delete(TopicNames.retryOf(group));
      groups.remove(group);
    }
    if (forget) {
      tables.write(tables.deletions(TABLE, site + "@"));
      gapsOf(site).delete();
      bySite.remove(site);
    }
    acknowledged.remove(site);
  }

  CompactionGaps gapsOf(String site) {
    return new CompactionGaps(storage, topicManager, tables, site);
  }
}
