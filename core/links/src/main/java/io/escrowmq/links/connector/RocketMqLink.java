package io.escrowmq.links.connector;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.links.ConnectorState;
import io.escrowmq.links.LinkEngine;
import io.escrowmq.links.MigratedQueue;
import io.escrowmq.links.MigrationReceiver;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.links.LinkStatus;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps copying new messages and consumer offsets from a RocketMQ cluster, after {@code ./mq
 * migrate --follow} has copied the existing ones.
 */
final class RocketMqLink implements ConnectorState {

  private static final long CATCH_UP_TIMEOUT_MS = 10_000;
  private static final long CATCH_UP_POLL_MS = 20;
  private static final long ROUTE_CHECK_INTERVAL_MS = 30_000;
  private static final int GET_ALL_TOPIC_LIST = 206;

  /** The topics that RocketMQ creates for itself when a feature is first used. */
  private static final Pattern SYSTEM_TOPIC =
      Pattern.compile(
          "(?i:rmq_sys_).*|TRANS_CHECK_MAX_TIME_TOPIC|DefaultHeartBeatSyncerTopic|CHECKPOINT_TOPIC");

  private final LinkContext link;
  private final MigrationReceiver receiver;
  private final List<RocketMqBrokerFollower> brokers;
  private final Map<String, Long> queueCounts;
  private volatile List<String> grownTopics = List.of();
  private volatile List<String> newTopics = List.of();

  private RocketMqLink(LinkContext link, MessageBroker local) {
    this.receiver = link.engine().migrationReceiver();
    List<MigratedQueue> queues = receiver.queues();
    this.link = link;
    this.brokers =
        queues.stream()
            .collect(
                Collectors.groupingBy(
                    MigratedQueue::sourceBroker, TreeMap::new, Collectors.toList()))
            .values()
            .stream()
            .map(it -> new RocketMqBrokerFollower(link, receiver, local, it))
            .toList();
    this.queueCounts =
        queues.stream()
            .collect(
                Collectors.groupingBy(
                    it -> it.target().topic(), TreeMap::new, Collectors.counting()));
  }

  static void requireMigratedStore(LinkEngine engine) {
    if (engine.migrationReceiver().queues().isEmpty()) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "a link with kind=rocketmq has no positions in this store",
          "Fill a new store with './mq migrate --follow', or remove the link's settings.");
    }
  }

  static void start(LinkContext link, MessageBroker local) {
    RocketMqLink started = new RocketMqLink(link, local);
    LinkEndpoint _ = link.engine().connect(link.settings().site(), started);
    link.engine().whenClosed(link.threads()::close);
    started.brokers.forEach(it -> link.threads().start("broker", it::run));
    link.threads().start("routes", started::watchRoutes);
  }

  /**
   * Periodically finds the topics and queues that RocketMQ has gained since the migration. They are
   * reported to operators, because they are not copied.
   */
  private void watchRoutes() {
    String error = "";
    for (int attempt = 0; link.threads().isOpen(); attempt++) {
      try (LinkConnection nameServer = link.connectToNameServer(attempt)) {
        grownTopics =
            queueCounts.entrySet().stream()
                .filter(it -> queueCount(nameServer, it.getKey()) > it.getValue())
                .map(Map.Entry::getKey)
                .toList();
        newTopics = receiver.newTopicsAmong(uncopiedTopics(nameServer));
      } catch (RuntimeException e) {
        error = link.threads().report(e, error);
      }
      link.threads().pause(ROUTE_CHECK_INTERVAL_MS);
    }
  }

  private List<String> uncopiedTopics(LinkConnection nameServer) {
    return nameServer
        .request(new OutboundRequest(GET_ALL_TOPIC_LIST))
        .jsonElement()
        .get("topicList")
        .items()
        .stream()
        .map(it -> it.text())
        .filter(it -> !queueCounts.containsKey(it) && !SYSTEM_TOPIC.matcher(it).matches())
        .sorted()
        .toList();
  }

  private static long queueCount(LinkConnection nameServer, String topic) {
    InboundFrame route =
        nameServer.call(new OutboundRequest(ProtocolCodes.ROUTE).with("topic", topic), 0);
    return route.code() == ProtocolCodes.NO_TOPIC
        ? 0
        : nameServer.require(route).jsonElement().get("queueDatas").items().stream()
            .mapToLong(it -> it.get("writeQueueNums").number())
            .sum();
  }

  @Override
  public boolean awaitCopied(String topic) {
    List<BooleanSupplier> conditions = brokers.stream().map(it -> it.caughtUp(topic)).toList();
    for (long waitedMs = 0;
        !conditions.stream().allMatch(BooleanSupplier::getAsBoolean);
        waitedMs += CATCH_UP_POLL_MS) {
      if (waitedMs >= CATCH_UP_TIMEOUT_MS) {
        throw new BrokerException(
            ErrorCode.ILLEGAL_OPERATION,
            "the link has not caught up with topic " + topic + ", which stays closed to sends",
            "Check './mq link show " + link.settings().site() + "', and repeat the command.");
      }
      link.threads().pause(CATCH_UP_POLL_MS);
    }
    return queueCounts.containsKey(topic);
  }

  @Override
  public boolean isConnected() {
    return brokers.stream().allMatch(it -> it.connected().isPresent());
  }

  @Override
  public long lastContactMs() {
    return brokers.stream().mapToLong(RocketMqBrokerFollower::lastContactMs).min().orElse(0);
  }

  @Override
  public String error() {
    return brokers.stream()
        .map(RocketMqBrokerFollower::error)
        .filter(it -> !it.isEmpty())
        .findFirst()
        .orElse("");
  }

  @Override
  public List<String> obstacles() {
    return Stream.of(
            brokers.stream().flatMap(RocketMqBrokerFollower::obstacles),
            grownTopics.stream()
                .map(
                    "Topic %s has new queues in RocketMQ, which are not copied. Consume them in the old cluster."
                        ::formatted),
            newTopics.stream()
                .map(
                    "Topic %s was created in RocketMQ after the migration, and is not copied. Consume it in the old cluster, and then delete it there."
                        ::formatted))
        .flatMap(texts -> texts)
        .toList();
  }

  @Override
  public Map<String, Long> copiedUntilMs() {
    return brokers.stream()
        .flatMap(it -> it.queues().stream())
        .collect(
            Collectors.toMap(
                it -> it.position().target().topic(),
                RocketMqQueueFollower::copiedUntilMs,
                Math::min));
  }

  @Override
  public List<LinkStatus.QueueStatus> queues() {
    return brokers.stream()
        .flatMap(it -> it.queues().stream())
        .map(RocketMqQueueFollower::status)
        .toList();
  }
}
