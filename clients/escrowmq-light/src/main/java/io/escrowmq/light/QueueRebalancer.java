package io.escrowmq.light;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.SubscriptionFilter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains this client's membership in a consumer group and computes its queue assignment. Like
 * official consumers, each member computes its own assignment from the sorted queues and the sorted
 * member ids, so both kinds of client can be in one group. Thread-safe and non-blocking.
 */
final class QueueRebalancer {

  private static final Logger log = LoggerFactory.getLogger(QueueRebalancer.class);

  /**
   * The interval of the periodic rebalance, which makes up for lost notifications of membership
   * changes.
   */
  private static final long REBALANCE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(20);

  private static final long RETRY_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ClientContext clientContext;
  private final ConsumerGroupSpec consumerGroupSpec;
  private final RebalanceListener rebalanceListener;
  private final Map<String, RoutePoller> topics = new LinkedHashMap<>();

  /** The readable queues in the latest route of each topic. */
  private final Map<String, List<QueueName>> queues = new ConcurrentHashMap<>();

  /**
   * The connection on which this member registered with each broker. A broker drops the member when
   * that connection closes.
   */
  private final Map<ServerChannel, ClientTcpConnection> registeredConnections =
      new ConcurrentHashMap<>();

  private final CompletableFuture<Boolean> departure = new CompletableFuture<>();
  private volatile boolean rebalanceNeeded;
  private volatile long dueNanos;
  private volatile @Nullable ClientException lastFailure;
  private volatile Stage stage = Stage.JOINED;

  /**
   * The operation that the next rebalance must wait for. This is the rebalance in progress or,
   * initially, the unregistering of this client's previous subscription in the same group.
   */
  private volatile CompletableFuture<?> pendingOperation;

  private enum Stage {
    JOINED,
    LEAVING,
    LEFT
  }

  /** Receives assignments and offset resets. Must not block. */
  interface RebalanceListener {
    /** Receives the response to each heartbeat, before the assignment that follows. */
    default void onHeartbeat(ServerChannel broker, InboundFrame response) {}

    /** Called after each rebalance for each topic whose route lookup has completed. */
    void onAssigned(String topic, List<QueueName> all, List<QueueName> mine);

    /** Called when an operator has reset the group's offset. */
    default void onOffsetReset(QueueName queue, long offset) {}
  }

  /**
   * Creates a member, which joins the group on the first call of {@link #tick}.
   *
   * @throws IllegalStateException if the client already has a member in the group that is not
   *     leaving
   */
  QueueRebalancer(
      ClientContext clientContext,
      ConsumerGroupSpec consumerGroupSpec,
      RebalanceListener rebalanceListener) {
    this.clientContext = clientContext;
    this.consumerGroupSpec = consumerGroupSpec;
    this.rebalanceListener = rebalanceListener;
    this.dueNanos = clientContext.clock().nanos() + REBALANCE_INTERVAL_NANOS;
    for (SubscriptionFilter subscriptionFilter : consumerGroupSpec.subscriptionFilters()) {
      String topic = subscriptionFilter.topic();
      topics.put(
          topic,
          new RoutePoller(
              clientContext.topicRouteCache(),
              consumerGroupSpec,
              topic,
              route -> onRoute(topic, route)));
    }
    this.pendingOperation = ClientFutures.DONE;
    if (!equals(
        clientContext
            .rebalancers()
            .merge(
                consumerGroupSpec.name(),
                this,
                (former, next) -> former.stage == Stage.JOINED ? former : joinAfter(former)))) {
      throw new IllegalStateException(
          "this client already has a queue-based subscription for group "
              + consumerGroupSpec.name()
              + "; close that subscription first, or list all topics in one subscription");
    }
  }

  /**
   * Makes this member wait until the previous member has unregistered, because brokers know both by
   * the same client id. A broadcast does not depend on registration and does not wait.
   */
  private QueueRebalancer joinAfter(QueueRebalancer former) {
    pendingOperation =
        consumerGroupSpec.mode() == ConsumerGroupSpec.ConsumeMode.BROADCAST
            ? ClientFutures.DONE
            : former.departure;
    return this;
  }

  private void onRoute(String topic, PublishedRoute route) {
    List<QueueName> all = route.readQueues(topic);
    if (!all.equals(queues.put(topic, all))) {
      requestRebalance();
    }
  }

  void tick(long nowNanos) {
    if (isActive()) {
      rebalanceIfNeeded();
      topics.values().forEach(topic -> topic.tick(nowNanos));
      if (nowNanos - dueNanos >= 0
          || registeredConnections.keySet().stream().anyMatch(this::hasLostRegistration)) {
        dueNanos = nowNanos + REBALANCE_INTERVAL_NANOS;
        requestRebalance();
      }
    }
  }

  private boolean hasLostRegistration(ServerChannel broker) {
    ClientTcpConnection now = broker.readyConnection();
    if (now == null) {
      broker.reconnect();
    }
    return now != null
        && !now.equals(registeredConnections.get(broker))
        && registeredConnections.remove(broker) != null;
  }

  /**
   * Handles a broker's notification that the membership has changed or that the group's offsets
   * were reset.
   */
  void handleNotification(InboundFrame request) {
    if (request.code() == ProtocolCodes.MEMBERS_CHANGED) {
      requestRebalance();
    } else {
      for (JsonElement entry : request.jsonElement().get("offsetTable").items()) {
        rebalanceListener.onOffsetReset(QueueName.of(entry), Long.parseLong(entry.text()));
      }
    }
  }

  private void requestRebalance() {
    rebalanceNeeded = true;
    rebalanceIfNeeded();
  }

  private void rebalanceIfNeeded() {
    CompletableFuture<Boolean> mine = new CompletableFuture<>();
    synchronized (this) {
      if (!rebalanceNeeded || !isActive() || !pendingOperation.isDone()) {
        return;
      }
      rebalanceNeeded = false;
      pendingOperation = mine;
    }
    ClientFutures.whenComplete(
        rebalance(Map.copyOf(queues)),
        (done, failure) -> {
          onRebalanceComplete(failure);
          mine.complete(true);
          rebalanceIfNeeded();
        });
  }

  private boolean isActive() {
    return stage != Stage.LEFT;
  }

  /**
   * Registers with the brokers, fetches the group's members and computes the assignment. An
   * unavailable broker does not prevent the assignment of the other brokers' queues.
   */
  private CompletableFuture<?> rebalance(Map<String, List<QueueName>> all) {
    List<CompletableFuture<ServerChannel>> registrations =
        brokersOf(all).stream().map(this::register).toList();
    return ClientFutures.allCompleted(registrations)
        .thenCompose(ended -> members(registrations))
        .thenAccept(members -> assign(all, members))
        .thenRun(() -> registrations.forEach(CompletableFuture::join));
  }

  private CompletableFuture<ServerChannel> register(ServerChannel broker) {
    ClientTcpConnection before = broker.readyConnection();
    CompletableFuture<InboundFrame> response =
        send(broker, consumerGroupSpec.heartbeat(clientContext.clientId()))
            .thenApply(answer -> {
              rebalanceListener.onHeartbeat(broker, answer);
              return answer;
            });
    for (SubscriptionFilter subscriptionFilter : consumerGroupSpec.subscriptionFilters()) {
      if (subscriptionFilter.isSql() && !registeredConnections.containsKey(broker)) {
        response =
            response.thenCompose(answer ->
                send(
                    broker, consumerGroupSpec.check(subscriptionFilter, clientContext.clientId())));
      }
    }
    return response.thenApply(answer -> {
      ClientTcpConnection connection = before == null ? broker.readyConnection() : before;
      if (connection != null && registeredConnections.put(broker, connection) == null) {
        topics.values().stream().filter(RoutePoller::isRetryTopic).forEach(RoutePoller::poll);
      }
      return broker;
    });
  }

  private CompletableFuture<List<String>> members(
      List<CompletableFuture<ServerChannel>> registrations) {
    if (registrations.isEmpty()
        || consumerGroupSpec.mode() == ConsumerGroupSpec.ConsumeMode.BROADCAST) {
      return CompletableFuture.completedFuture(List.of(clientContext.clientId()));
    }
    return registrations.stream()
        .filter(registration -> !registration.isCompletedExceptionally())
        .findFirst()
        .orElse(registrations.get(0))
        .thenCompose(broker -> send(broker, consumerGroupSpec.members()))
        .thenApply(response ->
            response.jsonElement().get("consumerIdList").items().stream()
                .map(JsonElement::text)
                .sorted()
                .toList());
  }

  private void assign(Map<String, List<QueueName>> all, List<String> members) {
    int self = members.indexOf(clientContext.clientId());
    if (self < 0) { // the broker has restarted since the heartbeat
      throw new ClientException(
          ClientException.Kind.UNAVAILABLE,
          "the broker has not registered this client as a member of " + consumerGroupSpec + " yet");
    }
    if (isActive()) {
      all.forEach((topic, topicQueues) ->
          rebalanceListener.onAssigned(
              topic, topicQueues, QueueName.assign(topicQueues, self, members.size())));
    }
  }

  private void onRebalanceComplete(@Nullable ClientException failure) {
    if (failure != null) {
      dueNanos = clientContext.clock().nanos() + RETRY_BACKOFF_NANOS;
      if (lastFailure == null && isActive()) {
        log.warn(
            "Rebalancing {} failed and will be retried: {}",
            consumerGroupSpec,
            failure.getMessage());
      }
    }
    lastFailure = failure;
  }

  private CompletableFuture<InboundFrame> send(ServerChannel broker, OutboundRequest request) {
    return clientContext.sendWithShortTimeout(
        new RetryingRequest.FixedOperation(
            broker, request, "joining " + consumerGroupSpec, Set.of(), this::isActive, true));
  }

  Optional<ClientException> lastFailure() {
    return topics.values().stream()
        .flatMap(topic -> topic.lastFailure().stream())
        .findFirst()
        .or(() -> Optional.ofNullable(lastFailure));
  }

  /**
   * Marks this member as leaving, so that the client may create a new member for the group. The new
   * member joins after this member has left.
   */
  synchronized void prepareToLeave() {
    stage = isActive() ? Stage.LEAVING : Stage.LEFT;
  }

  /**
   * Leaves the group after the last heartbeat has completed. Does not wait for an unavailable
   * broker.
   */
  CompletableFuture<?> leave() {
    synchronized (this) {
      if (!isActive()) {
        return departure;
      }
      stage = Stage.LEFT;
    }
    ClientFutures.whenComplete(
        pendingOperation.thenCompose(ended ->
            ClientFutures.allCompleted(brokersOf(queues).stream().map(this::unregister).toList())),
        (response, failure) -> {
          clientContext.rebalancers().remove(consumerGroupSpec.name(), this);
          departure.complete(true);
        });
    return departure;
  }

  private CompletableFuture<InboundFrame> unregister(ServerChannel broker) {
    return clientContext.sendIfConnected(
        broker, consumerGroupSpec.unregister(clientContext.clientId()));
  }

  private List<ServerChannel> brokersOf(Map<String, List<QueueName>> all) {
    return all.values().stream()
        .flatMap(List::stream)
        .map(QueueName::broker)
        .distinct()
        .sorted()
        .map(clientContext.brokerRegistry()::named)
        .toList();
  }
}
