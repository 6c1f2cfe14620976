package io.escrowmq.broker.intake;

import io.escrowmq.broker.catalog.CatalogImage;
import io.escrowmq.broker.catalog.ClusterCatalog;
import io.escrowmq.broker.catalog.PlacedTopic;
import io.escrowmq.broker.forwarding.ForwardedMessage;
import io.escrowmq.broker.forwarding.ShardForwarder;
import io.escrowmq.broker.layouts.LayoutFence;
import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.recovery.MessageSummary;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.sending.AdmittedMessage;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.SendOrigin;
import io.escrowmq.broker.topics.QueueSelector;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * Chooses the shard and the queue of enqueued messages, as the light client does. Rows stay on this
 * broker if it is the only one, and until the catalog is active. Thread-safe; blocks.
 */
public final class IntakeRouter {

  /** Beyond this backlog of a shard, its further rows stay in the intake table. */
  private static final long MAX_BACKLOG_MESSAGES = 100_000;

  private final PeerShards peers;
  private final ClusterCatalog catalog;
  private final TopicManager topics;
  private final MessageAdmission admission;
  private final ShardForwarder forwarder;
  private final AtomicInteger rounds = new AtomicInteger();

  /** The catalog version that each shard is known to have applied. */
  private final Map<Integer, Long> appliedVersions = new ConcurrentHashMap<>();

  public IntakeRouter(
      PeerShards peers,
      ClusterCatalog catalog,
      TopicManager topics,
      MessageAdmission admission,
      ShardForwarder forwarder) {
    this.peers = peers;
    this.catalog = catalog;
    this.topics = topics;
    this.admission = admission;
    this.forwarder = forwarder;
  }

  /** The destination of a message, and the topic's configuration there. */
  record Route(int shard, TopicConfig topic, QueueId queue) {}

  private record TopicShard(String topic, int shard) {}

  /**
   * Begins the routing of one poll's rows.
   *
   * @param atHome whether the table is in the store's database, and so goes back with shard 0
   */
  Round newRound(boolean atHome) {
    boolean routes = peers.self() == 0 && peers.count() > 1;
    return new Round(
        routes ? catalog.image() : CatalogImage.NONE,
        routes && atHome && peers.hasSeveralDatabases()
            ? Optional.of(BatchStamp.ofEnqueuedAtHome())
            : Optional.empty());
  }

  /** Routes and writes the rows of one poll by one catalog version. Used by one thread. */
  final class Round {

    private final CatalogImage image;
    private final Optional<String> stamp;
    private final int turn = rounds.getAndIncrement();
    private final Map<TopicShard, IntPredicate> openQueues = new HashMap<>();
    private final Map<Integer, Boolean> readyShards = new HashMap<>();
    private final Map<String, Boolean> topicsElsewhere = new HashMap<>();

    /** The topic and ordering key of each row that waits, which later rows must not overtake. */
    private final Set<List<String>> waitingKeys = new HashSet<>();

    /** The keyed messages that were routed by this broker's own layouts. */
    private final List<SendRequest> fenced = new ArrayList<>();

    private int waitingRows;

    private Round(CatalogImage image, Optional<String> stamp) {
      this.image = image;
      this.stamp = stamp;
    }

    /** Marks a message that a restore of its transaction's database would leave behind. */
    AdmittedMessage stamped(AdmittedMessage message, Route route) {
      return stamp
          .filter(_ -> !peers.sharesDatabaseWith(route.shard()))
          .map(it -> message.withPropertyIfFits(BatchStamp.PROPERTY, it))
          .orElse(message);
    }

    /**
     * Returns the route, or empty if the row must wait for a later poll.
     *
     * @throws BrokerException if no shard can take the message
     */
    Optional<Route> route(SendRequest request, String orderingKey) {
      List<String> key = List.of(request.topic(), orderingKey);
      Optional<Route> route = waitingKeys.contains(key) ? Optional.empty() : find(request);
      if (route.isEmpty()) {
        waitingKeys.add(key);
        waitingRows++;
      }
      return route;
    }

    private Optional<Route> find(SendRequest request) {
      String topic = request.topic();
      if (!topics.isApplicationTopic(topic)) {
        return here(request);
      }
      Optional<PlacedTopic> placed = image.topic(topic);
      if (placed.isPresent()) {
        return image.isBeingChanged(topic) ? Optional.empty() : inCluster(request, placed.get());
      }
      if (topics.find(topic) == null
          && topicsElsewhere.computeIfAbsent(topic, catalog::mayHaveTopicElsewhere)) {
        return Optional.empty();
      }
      // Creates the topic or rejects the row. In a cluster, a new topic then needs its placement.
      return here(request).filter(_ -> !image.isActive());
    }

    private Optional<Route> here(SendRequest request) {
      // The version is read before the queues, so that the fence notices a resize in between.
      int version =
          topics
              .layouts()
              .find(request.topic())
              .map(TopicLayout::version)
              .orElse(TopicLayout.FIRST_VERSION);
      TopicConfig topic = admission.awaitTopic(request, SendOrigin.INTAKE);
      QueueId queue = admission.queueFor(request, topic);
      if (LayoutFence.isKeyed(request)) {
        if (!isOpen(topic.name(), new TopicLayout.Target(peers.self(), queue.queue(), version))) {
          return Optional.empty();
        }
        fenced.add(request.toBuilder().queue(queue.queue()).layoutVersion(version).build());
      }
      return Optional.of(new Route(peers.self(), topic, queue));
    }

    private Optional<Route> inCluster(SendRequest request, PlacedTopic placed) {
      TopicConfig first = placed.configs().get(placed.configs().firstKey());
      return targetOf(request, placed.layout(), Objects.requireNonNull(first))
          .map(target -> {
            TopicConfig topic = placed.configs().getOrDefault(target.shard(), first);
            SendRequest routed = request.toBuilder().queue(target.queue()).build();
            return new Route(target.shard(), topic, admission.queueFor(routed, topic));
          });
    }

    private Optional<TopicLayout.Target> targetOf(
        SendRequest request, TopicLayout layout, TopicConfig topic) {
      Optional<String> key = QueueSelector.partitionKey(topic, request.propertiesText());
      if (key.isPresent()) {
        // Before the catalog, the key had another queue, which ordered groups must finish first.
        if (image.hasMigratedLayout(topic.name())) {
          // A new version stops all keyed sends until every shard of the topic has applied it.
          if (layout.shards().stream().allMatch(it -> peers.isServed(it) && isReady(it))) {
            catalog.renewMigratedLayout(topic.name());
          }
          return Optional.empty();
        }
        return key.map(layout::queueOf)
            .filter(it -> isReady(it.shard()) && isOpen(topic.name(), it));
      }
      Optional<String> idempotencyKey =
          MessageProperties.find(request.propertiesText(), PropertyNames.IDEMPOTENCY_KEY);
      if (idempotencyKey.isPresent()) {
        return idempotencyKey.map(layout::shardOf).filter(it -> isReady(it.shard()));
      }
      List<Integer> served =
          layout.shards().stream().filter(it -> peers.isServed(it) && isReady(it)).toList();
      int shard =
          served.isEmpty()
              ? layout.shardOf("").shard()
              : served.get(Math.floorMod(turn, served.size()));
      return Optional.of(new TopicLayout.Target(shard, QueueSelector.ANY_QUEUE, layout.version()))
          .filter(_ -> isReady(shard));
    }

    /** Whether the shard has the topics of this round, and room for more forwarded messages. */
    private boolean isReady(int shard) {
      return shard == peers.self()
          || readyShards.computeIfAbsent(
              shard, _ -> hasApplied(shard) && forwarder.backlogOf(shard) < MAX_BACKLOG_MESSAGES);
    }

    private boolean hasApplied(int shard) {
      boolean applied =
          appliedVersions.getOrDefault(shard, 0L) == image.version()
              || catalog.hasApplied(shard, image);
      if (applied) {
        appliedVersions.put(shard, image.version());
      }
      return applied;
    }

    private boolean isOpen(String topic, TopicLayout.Target target) {
      return openQueues
          .computeIfAbsent(
              new TopicShard(topic, target.shard()),
              _ -> topics.layouts().openQueues(target.shard(), topic, target.version()))
          .test(target.queue());
    }

    Set<String> waitingTopics() {
      return waitingKeys.stream().map(List::getFirst).collect(Collectors.toSet());
    }

    boolean isLocal(Route route) {
      return route.shard() == peers.self();
    }

    /** Counts the rows that had to wait in the backlog of forwarded messages. */
    void reportWaiting(String intake) {
      forwarder.setWaitingRows(intake, waitingRows);
    }

    /**
     * Stores the rows' messages, unless the catalog has changed since they were routed.
     *
     * @param writer writes the batch together with the removal of the rows
     * @return whether the batch was applied
     */
    boolean write(
        List<IntakeRowConverter.PlannedRow> rows,
        Function<WriteBatch, CompletionStage<WriteReceipt>> writer) {
      List<Mutation> mutations = new ArrayList<>();
      List<ForwardedMessage> forwards = new ArrayList<>();
      rows.forEach(row ->
          row.forward()
              .ifPresentOrElse(forwards::add, () -> mutations.add(row.write().mutation())));
      if (image.isActive()) {
        mutations.add(catalog.requireVersion(image));
      }
      return forwarder
          .write(
              mutations,
              forwards,
              stamp.isEmpty()
                  ? List.of()
                  : rows.stream().map(it -> MessageSummary.of(it.write().message())).toList(),
              batch -> awaited(admission.fence().guard(fenced, () -> writer.apply(batch))))
          .applied();
    }
  }

  private static <T> T awaited(CompletionStage<T> stage) {
    CompletableFuture<T> future = stage.toCompletableFuture();
    try {
      return future.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof IllegalArgumentException refused) {
        throw new BrokerException(
            ErrorCode.MESSAGE_ILLEGAL,
            "" + refused.getMessage(),
            "The write will be retried.",
            refused);
      }
      throw BrokerExceptions.of(e);
    }
  }
}
