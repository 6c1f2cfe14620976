package io.escrowmq.broker.operating;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.catalog.CatalogTable;
import io.escrowmq.broker.consuming.PullService;
import io.escrowmq.broker.letters.FailedMessages;
import io.escrowmq.broker.members.MembershipService;
import io.escrowmq.broker.offsets.BrokerOffsetService;
import io.escrowmq.broker.offsets.ClusterReaders;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.pop.QueueOrder;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeatures;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.sending.RedeliveryService;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.GroupRateLimiter;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.ReadRules;
import io.escrowmq.spi.protocol.RetryPolicy;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Administers groups for operators. */
public final class BrokerGroupDirectory implements GroupDirectory {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerGroupDirectory.class);
  private static final int MAX_RETRIES = 10_000;
  private static final long MAX_DELAY_MS = Duration.ofDays(365).toMillis();

  private final MembershipService.Registry registry;
  private final TopicManager topics;
  private final GroupCursors offsets;
  private final OffsetServices queues;
  private final BrokerFeatures features;
  private final BlockStorage storage;
  private final TimeSource time;
  private final RedeliveryService redelivery;
  private final PullService pulls;
  private final FailedMessages failed;
  private final ClusterReaders cluster;
  private final java.util.function.Consumer<String> requireNotStream;

  /**
   * Creates an instance.
   *
   * @param features delete their state of a deleted group
   * @param requireNotStream throws for the group of a stream application, whose offsets operators
   *     may not change
   */
  public BrokerGroupDirectory(
      MembershipService.Registry registry,
      TopicManager topics,
      GroupCursors offsets,
      OffsetServices queues,
      BrokerFeatures features,
      BlockStorage storage,
      TimeSource time,
      RedeliveryService redelivery,
      PullService pulls,
      FailedMessages failed,
      ClusterReaders cluster,
      java.util.function.Consumer<String> requireNotStream) {
    this.registry = registry;
    this.topics = topics;
    this.offsets = offsets;
    this.queues = queues;
    this.features = features;
    this.storage = storage;
    this.time = time;
    this.redelivery = redelivery;
    this.pulls = pulls;
    this.failed = failed;
    this.cluster = cluster;
    this.requireNotStream = requireNotStream;
  }

  @Override
  public List<GroupConfig> list() {
    return registry.table().list();
  }

  @Override
  public Optional<GroupConfig> find(String consumerGroup) {
    return Optional.ofNullable(registry.table().find(consumerGroup));
  }

  @Override
  public void validate(GroupConfig group) {
    TopicNames.checkGroup(group.name());
    checkNumber(group, "retry queues", group.retryQueues(), 1, topics.maxQueues());
    checkNumber(group, "retries", group.maxRetries(), 0, MAX_RETRIES);
    checkPolicy(group);
    GroupRateLimiter.check(group);
    QueueOrder.check(group);
    registry.table().checkAttributes(group);
  }

  @Override
  public void createOrUpdate(GroupConfig group) {
    validate(group);
    registry.table().put(group, topics);
    LOG.info(
        "consumer group {} configured: consumption {}, broadcasting {}, {}, at most {} retries{}",
        group.name(),
        group.consumes() ? "enabled" : "disabled",
        group.broadcasts() ? "allowed" : "denied",
        group.ordered() ? "ordered" : "unordered",
        group.maxRetries(),
        group.attributes().isEmpty() ? "" : ", attributes " + group.attributes());
  }

  @Override
  public void delete(String consumerGroup, boolean withOffsets) {
    requireChangeable(consumerGroup);
    if (registry.table().contains(consumerGroup)) {
      StoreWrites.thenFinish(
          () -> registry.table().remove(consumerGroup),
          () -> deleteData(consumerGroup, withOffsets, topics::delete));
    } else {
      // Completes a deletion that a crash has interrupted.
      deleteData(consumerGroup, withOffsets, topics::delete);
    }
  }

  void requireChangeable(String consumerGroup) {
    requireNoLink(consumerGroup);
    requireNotStream.accept(consumerGroup);
  }

  /** Returns the catalog's tables of groups and their settings. */
  public List<CatalogTable<?>> catalogTables() {
    GroupTable groups = registry.table();
    return List.of(
        new GroupCatalogTable(this, groups, topics, time),
        new PauseCatalogTable(this, groups.pauses(), pulls::resumed),
        new ReadBanCatalogTable(groups.bans()),
        new RequestModeCatalogTable(storage));
  }

  void deleteData(
      String consumerGroup, boolean withOffsets, java.util.function.Consumer<String> deleteTopic) {
    // The retries and dead letters of a handler show which letters it has not consumed.
    BrokerExceptions.run(() -> failed.beforeHandlerChange(consumerGroup, _ -> true));
    topics.list().stream()
        .map(TopicConfig::name)
        .filter(it -> TopicNames.isRetryOf(consumerGroup, it))
        .forEach(deleteTopic);
    deleteTopic.accept(TopicNames.deadLetterOf(consumerGroup));
    BrokerExceptions.run(
        () -> features.forEach(it -> it.onGroupDeleted(consumerGroup, withOffsets)));
    cluster.expire();
    LOG.info("consumer group {} deleted", consumerGroup);
  }

  @Override
  public List<Consumer> consumers(String consumerGroup) {
    return registry.consumers().all(consumerGroup);
  }

  /** Includes the groups that read the topic on other shards, and have not polled this one. */
  @Override
  public List<String> consuming(String topic) {
    Set<String> groups = new TreeSet<>(GroupDirectory.super.consuming(topic));
    cluster.topicsByGroup(false).entrySet().stream()
        .filter(it -> it.getValue().contains(topic) && registry.table().contains(it.getKey()))
        .forEach(it -> groups.add(it.getKey()));
    return List.copyOf(groups);
  }

  @Override
  public Map<String, List<Producer>> producers() {
    return registry.producers().all();
  }

  @Override
  public GroupProgress progress() {
    return new StoredProgress();
  }

  /** The lag and the pauses of the groups. */
  public GroupAdmin admin() {
    return new BrokerGroupAdmin(
        storage,
        time,
        topics,
        registry,
        pulls,
        failed,
        new StoredProgress(),
        offsets,
        cluster,
        redelivery,
        requireNotStream.andThen(BrokerGroupDirectory::requireNoLink));
  }

  @Override
  public ReadRules readRules() {
    return new StoredReadRules();
  }

  /** Group progress according to the stored offsets. */
  final class StoredProgress implements GroupProgress {

    @Override
    public Map<QueueId, Long> of(String consumerGroup) {
      return inTopics(BrokerExceptions.translate(() -> offsets.stored(consumerGroup)));
    }

    @Override
    public Map<String, Map<QueueId, Long>> all() {
      Map<String, Map<QueueId, Long>> all = new LinkedHashMap<>();
      BrokerExceptions.translate(offsets::stored)
          .forEach((group, its) -> all.put(group, inTopics(its)));
      return all;
    }

    @Override
    public Map<String, Map<QueueId, Long>> ofTopics(Set<String> topicNames) {
      Set<String> shown = new HashSet<>(topicNames);
      shown.removeIf(TopicNames::isRepartitionTopic);
      return BrokerExceptions.translate(() -> offsets.storedInTopics(shown));
    }

    /**
     * Omits the internal queues between the steps of a stream application, because tools would
     * treat them as topics and request their routes. The names of those queues contain a colon,
     * which is illegal in a topic name.
     */
    private static Map<QueueId, Long> inTopics(Map<QueueId, Long> all) {
      Map<QueueId, Long> some = new LinkedHashMap<>(all);
      some.keySet().removeIf(queue -> TopicNames.isRepartitionTopic(queue.topic()));
      return some;
    }

    @Override
    public Map<QueueId, Place> places(String consumerGroup, Set<String> topicNames) {
      Map<QueueId, Long> committed = of(consumerGroup);
      Map<QueueId, Place> places = new LinkedHashMap<>();
      for (String name : topicNames) {
        for (QueueId queue : topics.readQueues(name)) {
          places.put(queue, place(queue, committed.get(queue)));
        }
      }
      return places;
    }

    private Place place(QueueId queue, @Nullable Long committed) {
      QueueBounds bounds = queues.bounds(queue);
      long offset = committed == null ? bounds.min() : Math.max(committed, bounds.min());
      return new Place(offset, bounds.max(), offset == 0 ? 0 : storeTimeMs(queue, offset - 1));
    }

    /**
     * Returns the store time of the first message at or after the offset. Returns 0 if that message
     * is deleted, or is in an archive that cannot be read, so that the other queues are reported.
     */
    private long storeTimeMs(QueueId queue, long offset) {
      try {
        return queues.look(queue, offset, 1).stream()
            .mapToLong(Message::storeTimeMs)
            .findFirst()
            .orElse(0);
      } catch (BrokerException e) {
        if (offset >= storage.archive().localStartOffset(queue)) {
          throw e;
        }
        LOG.debug("the store time of offset {} in {} is unknown: {}", offset, queue, e.describe());
        return 0;
      }
    }

    @Override
    public void move(String consumerGroup, Map<QueueId, Long> target) {
      move(consumerGroup, target, false);
    }

    void move(String consumerGroup, Map<QueueId, Long> target, boolean withHandled) {
      requireNotStream.accept(consumerGroup);
      target.forEach(
          (queue, offset) -> BrokerOffsetService.check(topics, consumerGroup, queue, offset));
      requireNoLink(consumerGroup);
      BrokerExceptions.run(() ->
          failed
              .resetter()
              .reset(
                  consumerGroup,
                  target,
                  withHandled,
                  () -> offsets.reset(consumerGroup, target),
                  () -> {
                    redelivery.sendBacks().forget(consumerGroup);
                    pulls.afterReset(consumerGroup, target);
                  }));
    }

    @Override
    public Map<QueueId, Backlog> backlogOf(String consumerGroup) {
      return admin().status(consumerGroup).backlog();
    }

    @Override
    public Map<String, Map<QueueId, Backlog>> backlogs() {
      Map<String, Map<QueueId, Backlog>> found = new TreeMap<>();
      admin().statuses().forEach(it -> found.put(it.group(), it.backlog()));
      return found;
    }

    @Override
    public Map<String, Long> waitingForRetry() {
      Map<String, Long> waiting = new TreeMap<>();
      BrokerExceptions.translate(storage.escrow()::counts)
          .forEach((held, count) -> {
            if (held.kind() == HoldKind.DELAY && TopicNames.isRetry(held.topic())) {
              waiting.merge(TopicNames.groupOf(held.topic()), count, Long::sum);
            }
          });
      return waiting;
    }

    @Override
    public void announce(String consumerGroup, String topic, Map<QueueId, Long> target) {
      ServerPush push = new ServerPush.OffsetsReset(topic, consumerGroup, target, Map.of());
      for (Consumer member : registry.consumers().all(consumerGroup)) {
        // A client that cannot be notified is redirected by its next pull.
        boolean _ = member.connection().push(push);
      }
    }
  }

  /** The per-group bans on reading topics, which are stored alongside the groups. */
  private final class StoredReadRules implements ReadRules {
    private final GroupTable groups = registry.table();

    @Override
    public Set<String> forbidden(String consumerGroup) {
      return groups.bans().of(consumerGroup);
    }

    @Override
    public void forbid(String consumerGroup, String topic, boolean forbidden) {
      topics.require(topic);
      groups.require(consumerGroup);
      groups.bans().set(consumerGroup, topic, forbidden);
      LOG.info(
          "consumer group {} may {}read topic {}", consumerGroup, forbidden ? "not " : "", topic);
    }
  }

  private static void checkPolicy(GroupConfig group) {
    boolean legal =
        switch (group.retryPolicy()) {
          case RetryPolicy.Levels _ -> true;
          case RetryPolicy.Exponential growing ->
              growing.initialMs() >= 1
                  && growing.maxMs() >= growing.initialMs()
                  && growing.maxMs() <= MAX_DELAY_MS
                  && growing.multiplier() >= 1;
          case RetryPolicy.Customized listed ->
              !listed.delaysMs().isEmpty()
                  && listed.delaysMs().size() <= MAX_RETRIES
                  && listed.delaysMs().stream()
                      .allMatch(delayMs -> delayMs >= 0 && delayMs <= MAX_DELAY_MS);
        };
    if (!legal) {
      throw BrokerExceptions.invalidParameter(
          "group " + group.name() + " cannot have the retry policy " + group.retryPolicy(),
          "Use delays from 0 to "
              + MAX_DELAY_MS
              + " ms; an exponential policy needs an initial delay and a multiplier of at"
              + " least 1, and a maximum delay no shorter than the initial delay.");
    }
  }

  private static void checkNumber(
      GroupConfig group, String quantity, int number, int min, int max) {
    if (number < min || number > max) {
      throw BrokerExceptions.invalidParameter(
          "group " + group.name() + " cannot have " + number + " " + quantity,
          "Use " + min + " to " + max + ".");
    }
  }

  private static void requireNoLink(String group) {
    if (group.startsWith(LinkServices.GROUP_PREFIX)) {
      throw BrokerExceptions.illegalOperation(
          "the group "
              + group
              + " mirrors the positions of a link, and cannot be reset, paused or deleted",
          "To copy messages again, send them again at the source. './mq link skip' passes a message that stops a queue, and './mq link delete' deletes the group.");
    }
  }
}
