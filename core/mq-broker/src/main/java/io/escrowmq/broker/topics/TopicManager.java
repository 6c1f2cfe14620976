package io.escrowmq.broker.topics;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.layouts.TopicLayouts;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeatures;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.writes.BrokerWrites;
import io.escrowmq.broker.writes.QueueFence;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionGuard;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.tx.MultiMessageCoordinator;
import io.escrowmq.tx.audit.AuditTrail;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Stores topics as table rows and caches all of them in memory, so that a send needs only one map
 * lookup. A topic enters the cache only after its row is durable.
 */
public final class TopicManager implements TopicServices {

  static final String RETENTION_GUARD = "topics";
  private static final int INTERNAL_QUEUES = VirtualTopicRoutes.INTERNAL_QUEUES;

  /**
   * The transaction audit topic. Only the transaction coordinator writes to it, and it has no row
   * in the topics table.
   */
  private static final TopicConfig AUDIT =
      new TopicConfig(AuditTrail.QUEUE.topic(), 1, 1, TopicConfig.READ, 0, false, Map.of());

  /**
   * The configuration of the saga topic. The attribute distinguishes this topic from an application
   * topic of the same name that was created before sagas existed.
   */
  public static final TopicConfig SAGA_TOPIC =
      new TopicConfig(
          SagaDesk.TOPIC,
          1,
          1,
          TopicConfig.READ | TopicConfig.WRITE,
          0,
          false,
          Map.of("emq.reader", "sagas"));

  private final Storage storage;
  private final QueueFence fence;
  private final BrokerSettings settings;
  private final Predicate<String> knownGroup;
  private final VirtualTopicRoutes names;
  private final TopicChangeService changes;
  private final QueueSelector queueSelector;
  private final StoredQueues storedQueues;

  private final TopicCache topics;
  private final TopicLayouts layouts;
  private final TopicCreator creator;
  private volatile PlacementLookup placement = PlacementLookup.NONE;

  /**
   * Loads all topics. Blocks.
   *
   * @param groups the consumer groups, each of which has a retry topic
   * @param audit records operators' changes
   * @param reachesIntoArchive tests whether some messages of a queue are only in the archive
   * @param features are notified of deletions and resizes
   */
  public TopicManager(
      Storage storage,
      BrokerRuntime runtime,
      BrokerWrites writes,
      BrokerSettings settings,
      GroupTable groups,
      StoredAuditLog audit,
      Predicate<QueueId> reachesIntoArchive,
      BrokerFeatures features) {
    this.fence = writes.fence();
    this.storage = storage;
    this.settings = settings;
    this.knownGroup = groups::contains;
    this.names = new VirtualTopicRoutes(settings, knownGroup);
    this.changes =
        new TopicChangeService(
            this,
            storage,
            fence,
            new TopicValidator(this, storage, settings, reachesIntoArchive),
            audit,
            features);
    this.queueSelector = new QueueSelector(settings.names());
    this.storedQueues = new StoredQueues(storage);
    this.topics = new TopicCache(storedQueues::onConfigured);
    this.creator = new TopicCreator(storage, fence, topics);
    TableScan.all(storage.tables(), TopicCodec.TABLE)
        .forEach(row -> topics.put(TopicCodec.decode(row)));
    topics.put(AUDIT);
    this.layouts =
        new TopicLayouts(
            storage,
            runtime,
            new TopicLayouts.ShardTopics(
                topic -> configured(topic).map(TopicConfig::readQueues).orElse(0),
                topic -> TopicHolds.ofTransactions(storage.escrow(), topic),
                TopicCodec::isStoredIn,
                settings.names().size() > 1),
            features);
  }

  public TopicLayouts layouts() {
    return layouts;
  }

  @Override
  public Optional<TopicLayout> layout(String topic) {
    return layouts.find(topic);
  }

  /** Returns the configured topic, or null. Names that exist only as routes are not included. */
  @Nullable
  public TopicConfig find(String topic) {
    return topics.find(topic);
  }

  /** Returns the configured topic, or rejects the request if it does not exist. */
  public TopicConfig require(String topic) {
    TopicConfig found = topics.find(topic);
    if (found == null) {
      throw new BrokerException(
          ErrorCode.TOPIC_NOT_FOUND,
          "topic " + topic + " does not exist",
          "Create the topic, or send a message to it if auto-creation is on.");
    }
    return found;
  }

  /** Returns the topic's own retention rules; a topic that does not exist has none. */
  public CleanupPolicy cleanupPolicyOf(String topic) {
    TopicConfig config = topics.find(topic);
    return CleanupPolicy.of(config == null ? TopicConfig.of(topic, 1) : config);
  }

  /**
   * Stores the marker that suspends the engine's retention after each start until the broker has
   * registered its {@code QueueReaders}. The engine could otherwise delete messages that a topic's
   * own policy keeps. Blocks.
   */
  public void requireRetentionGuard() {
    if (storage.tables().get(RetentionGuard.TABLE, Bytes.utf8(RETENTION_GUARD)).isEmpty()) {
      StoreWrites.atomic(storage, RetentionGuard.require(RETENTION_GUARD));
    }
  }

  /** Returns the number of read queues, which include the write queues; 0 for a missing topic. */
  public int queueCount(String topic) {
    TopicConfig config = topics.find(topic);
    return config == null ? 0 : config.readQueues();
  }

  public StoredQueues storedQueues() {
    return storedQueues;
  }

  /** Returns the queues that consumers read; none if the topic does not exist. */
  public List<QueueId> readQueues(String topic) {
    return IntStream.range(0, queueCount(topic)).mapToObj(it -> new QueueId(topic, it)).toList();
  }

  public QueueSelector queueSelector() {
    return queueSelector;
  }

  public int maxQueues() {
    return settings.limits().maxQueuesPerTopic();
  }

  public int count() {
    return topics.count();
  }

  @Override
  public Optional<TopicConfig> route(String topic) {
    TopicConfig found = topics.find(topic);
    return found != null ? Optional.of(found) : names.route(topic);
  }

  @Override
  public void createOrUpdate(TopicConfig topic) {
    changes.update(topic, TopicChanges.NO_LIMIT);
    changes.joinPlacement(topic.name());
  }

  @Override
  public TopicChangeService changes() {
    return changes;
  }

  @Override
  public Optional<TopicConfig> configured(String topic) {
    return Optional.ofNullable(find(topic));
  }

  @Override
  public List<TopicConfig> list() {
    return topics.all();
  }

  @Override
  public void delete(String topic) {
    changes.deleteIfPresent(topic);
  }

  void requireDeletable(String topic) {
    if (topic.equals(AUDIT.name()) || isSagaTopic(topic)) {
      throw BrokerExceptions.invalidParameter(
          "the topic " + topic + " belongs to the system",
          "It cannot be deleted; retention removes its old messages.");
    }
  }

  /** Removes from the cache a topic whose row was deleted. */
  void deleted(String topic) {
    topics.remove(topic);
  }

  /**
   * Creates the topic of a send, if the settings allow it. Does not block.
   *
   * @param template the topic that the producer names as the template; empty for the default
   * @param requestedQueues the number of queues that the producer requests; 0 for the template's
   *     number
   */
  public CompletionStage<TopicConfig> createForSend(
      String topic, String template, int requestedQueues) {
    TopicNames.checkTopic(topic);
    if (TopicNames.isRetry(topic) || TopicNames.isDeadLetter(topic)) {
      return ensureGroupTopic(topic);
    }
    TopicValidator.checkNewName(topic);
    if (topic.equals(SagaDesk.TOPIC)) {
      return create(SAGA_TOPIC);
    }
    // Tools measure a broker's send latency by sending to the topic that has the broker's name.
    if (topic.equals(TopicNames.TRACE) || topic.equals(settings.name())) {
      return create(TopicConfig.of(topic, INTERNAL_QUEUES));
    }
    // A stream's task writes to its own shard, which may have been added after the output topic.
    if (placement.placedElsewhere().apply(topic).isPresent()) {
      return ensure(topic);
    }
    TopicConfig templateConfig = templateFor(topic, template);
    int maxQueues = Math.max(1, templateConfig.writeQueues());
    int queues = requestedQueues > 0 ? Math.min(requestedQueues, maxQueues) : maxQueues;
    int permission = templateConfig.permission() & ~TopicConfig.INHERIT;
    return create(
        new TopicConfig(topic, queues, queues, permission, 0, false, Map.of()),
        template.equals(SendRequest.ONE_BROKER_TEMPLATE)
            ? CreationMarker.THIS_SHARD
            : CreationMarker.ALL_SHARDS);
  }

  /**
   * Returns the topic to which a client's message would go now on any shard, or the template from
   * which that topic would be created. Creates nothing.
   */
  public TopicConfig requireOpenForSend(String topic) {
    TopicConfig found = onAnyShard(topic).orElse(null);
    TopicConfig target = found != null && !isSystemName(topic) ? found : templateFor(topic, "");
    requireWritable(target);
    return target;
  }

  /** Returns the topic's configuration on this shard, or else on another. Does not block. */
  public Optional<TopicConfig> onAnyShard(String topic) {
    return configured(topic).or(() -> placement.placedElsewhere().apply(topic));
  }

  /** Rejects a topic that is not writable. */
  public static void requireWritable(TopicConfig topic) {
    if (!topic.writable()) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "topic " + topic.name() + " does not accept messages",
          "Add write permission (2) to the topic's configuration, or send to another topic. If a link copies the topic from RocketMQ, use './mq link release' instead.");
    }
  }

  /**
   * Returns a topic for the broker's own messages, creating it if necessary regardless of the
   * auto-creation setting. Does not block.
   */
  public CompletionStage<TopicConfig> ensure(String topic) {
    return create(TopicConfig.of(topic, settings.topics().queues()));
  }

  /** Like {@link #ensure(String)}, with the configuration that a new topic gets. */
  public CompletionStage<TopicConfig> ensure(TopicConfig topic) {
    return create(topic);
  }

  /** Returns a group's retry or dead-letter topic, creating it if necessary. Does not block. */
  public CompletionStage<TopicConfig> ensureGroupTopic(String topic) {
    TopicConfig found = topics.find(topic);
    if (found != null) {
      return CompletableFuture.completedFuture(found);
    }
    String group = TopicNames.groupOf(topic);
    if (!knownGroup.test(group)) {
      throw new BrokerException(
          ErrorCode.GROUP_NOT_FOUND,
          "consumer group " + group + " does not exist, so " + topic + " does not either",
          "Start a consumer of the group, or create the group.");
    }
    return create(TopicConfig.of(topic, INTERNAL_QUEUES));
  }

  /** Blocks until a creation is complete, and {@link #find} returns its topic. */
  public void awaitCreation(CompletionStage<TopicConfig> creation) {
    TopicConfig _ = BrokerExceptions.await(creator.whenCached(creation));
  }

  /** Adds to the cache a topic whose row was written. */
  public void written(TopicConfig topic) {

    fence.open(topic.name(), topic.readQueues());
    topics.put(topic);
  }

  private CompletionStage<TopicConfig> create(TopicConfig topic) {
    return create(topic, CreationMarker.ALL_SHARDS);
  }

  /**
   * A topic of other shards keeps its settings here, and the catalog does not extend its layout.
   */
  private CompletionStage<TopicConfig> create(TopicConfig topic, CreationMarker marker) {
    String name = topic.name();
    Optional<BrokerException> refusal =
        topics.find(name) == null ? changes.ofCluster().refusalOf(name) : Optional.empty();
    if (refusal.isPresent()) {
      return CompletableFuture.failedFuture(refusal.get());
    }
    Optional<TopicConfig> elsewhere =
        placement.placedElsewhere().apply(name).filter(_ -> !TopicNames.isRetry(name));
    return creator.create(
        elsewhere.orElse(topic),
        isApplicationTopic(name) ? placement.marker(marker, TopicCodec.TABLE, name) : List.of());
  }

  /** Like {@link #ensure}, for a topic of devices, which does not spread to other shards. */
  public CompletionStage<TopicConfig> ensureForDevices(String topic) {
    return create(TopicConfig.of(topic, settings.topics().queues()), CreationMarker.THIS_SHARD);
  }

  /** Like {@link #ensureForDevices}, for a name that is not validated yet. */
  public CompletionStage<TopicConfig> createForDevices(String topic) {
    TopicNames.checkTopic(topic);
    TopicValidator.checkNewName(topic);
    return ensureForDevices(topic);
  }

  /** Rejects a client's message for a topic that only other brokers have. Does not block. */
  public void requireNotPlacedElsewhere(String topic) {
    if (isApplicationTopic(topic) && placement.placedElsewhere().apply(topic).isPresent()) {
      throw new BrokerException(
          ErrorCode.TOPIC_NOT_FOUND,
          "topic " + topic + " has no queues on broker " + settings.name(),
          "Fetch the topic's route again, or add this broker with './mq topic update "
              + topic
              + " --brokers all'.");
    }
  }

  /** Returns a topic of any shard. Throws if it is missing, and a send would not create it. */
  public Optional<TopicConfig> findForSend(String topic, String template) {
    TopicNames.checkTopic(topic);
    Optional<TopicConfig> found =
        Optional.ofNullable(find(topic)).or(() -> placement.placedElsewhere().apply(topic));
    if (found.isEmpty() && isApplicationTopic(topic) && !topic.equals(SagaDesk.TOPIC)) {
      TopicConfig _ = templateFor(topic, template);
    }
    return found;
  }

  /** Connects the topics to the catalog. Call before the first request. */
  public void setPlacement(PlacementLookup lookup) {
    placement = lookup;
  }

  PlacementLookup placement() {
    return placement;
  }

  TopicCreator creator() {
    return creator;
  }

  private TopicConfig templateFor(String topic, String template) {
    if (isSystemName(topic)) {
      throw BrokerExceptions.illegalMessage(
          "the topic " + topic + " belongs to the system; clients may not send to it",
          "Send to an application topic.");
    }
    Optional<TopicConfig> templateConfig =
        List.of("", TopicNames.TEMPLATE, SendRequest.ONE_BROKER_TEMPLATE).contains(template)
            ? names.route(TopicNames.TEMPLATE)
            : Optional.ofNullable(topics.find(template))
                .filter(found -> (found.permission() & TopicConfig.INHERIT) != 0);
    return templateConfig.orElseThrow(() ->
        new BrokerException(
            ErrorCode.TOPIC_NOT_FOUND,
            "topic " + topic + " does not exist and auto-creation is off",
            "Create the topic, or enable auto-creation."));
  }

  /**
   * Whether this is the topic for saga starts and step replies, even if it has not been created
   * yet.
   */
  public boolean isSagaTopic(String topic) {
    if (!topic.equals(SagaDesk.TOPIC)) {
      return false;
    }
    TopicConfig found = topics.find(topic);
    return found == null || found.equals(SAGA_TOPIC);
  }

  /** Whether the name is reserved for the broker, so that users cannot create the topic. */
  public boolean isSystemName(String topic) {
    return TopicNames.isReserved(topic)
        || topic.equals(AUDIT.name())
        || isSagaTopic(topic)
        || topic.equals(MultiMessageCoordinator.QUEUE.topic())
        || names.isOwn(topic);
  }

  /**
   * Whether the topic has an application's own messages. False for system topics, the trace topic,
   * and retry and dead-letter topics, which hold commands for the broker, or data from other
   * topics.
   */
  public boolean isApplicationTopic(String topic) {
    return !isSystemName(topic)
        && !topic.equals(TopicNames.TRACE)
        && !MessageOrigin.isRetryOrDeadLetter(topic);
  }

  public static Mutation.Put putOf(TopicConfig topic) {
    return new Mutation.Put(
        TopicCodec.TABLE, TopicCodec.key(topic.name()), TopicCodec.value(topic));
  }
}
