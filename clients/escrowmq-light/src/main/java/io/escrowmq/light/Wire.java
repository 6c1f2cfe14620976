package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.RequestSigner;
import io.escrowmq.light.internal.ServerEndpoint;
import io.escrowmq.light.internal.StoreIdentity;
import io.escrowmq.light.internal.StoredMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;

/**
 * Protocol-level access to a client. Intended only for EscrowMQ's own libraries of the same
 * version, which need this access to behave as they would on the official client. Applications must
 * not use this class, which may change in any release. Thread-safe; methods throw {@link
 * ClientException}.
 */
public final class Wire {

  private static final long TICK_INTERVAL_MS = 100;
  private static final int MAX_PREPARE_POLLS = 100;
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final EscrowClient client;
  private final ClientContext clientContext;

  /** Receives a member's queues of a topic after each rebalance. Must not block. */
  @FunctionalInterface
  public interface AssignmentListener {
    void onAssigned(String topic, List<QueueName> all, List<QueueName> mine);
  }

  /** Creates an instance that uses the connections of a client. */
  public Wire(EscrowClient client) {
    this.client = client;
    this.clientContext = client.clientContext();
  }

  /**
   * Sets a property of any name, including reserved names such as the message id. Name and value
   * may contain any character except the separators U+0001 and U+0002.
   */
  public static Outgoing with(Outgoing message, String name, String value) {
    if (name.isEmpty() || PropertyCodec.hasSeparator(name) || PropertyCodec.hasSeparator(value)) {
      throw new IllegalArgumentException(
          "the property '"
              + name
              + "' has an empty name, or contains the separator U+0001 or U+0002, which must be"
              + " encoded");
    }
    return message.with(name, value);
  }

  /**
   * Sets a function that maps the number of queues on all brokers to the index of the target queue.
   * The function must not block.
   */
  public static Outgoing withQueueSelector(Outgoing message, IntUnaryOperator choice) {
    return message.withQueueSelector(choice);
  }

  /** Returns a message's properties in the format of {@link PropertyCodec}. */
  public static String properties(Outgoing message) {
    return message.properties();
  }

  /** Returns a message's body, which must not be modified. */
  public static byte[] body(Outgoing message) {
    return message.body();
  }

  /** Returns subscription settings for the topics, filters and mode of a group. */
  public static Listening listening(ConsumerGroupSpec consumerGroupSpec) {
    return Listening.of(consumerGroupSpec);
  }

  /** Orders all messages of each queue, as official clients do: a failure blocks its queue. */
  public static Listening inQueueOrder(Listening listening) {
    return listening.inQueueOrder();
  }

  /** Like {@link EscrowClient#listen(Listening, int, Listener)}, with further options. */
  public Subscription listen(
      Listening listening, ListenerOptions options, Listener<List<Received>> listener) {
    return client.listen(listening, options, listener);
  }

  /** Returns the message with all the metadata that the broker delivered. */
  public static StoredMessage stored(Received message) {
    return message.stored();
  }

  /** Whether the subscription or its group requires the message to be processed in order. */
  public static boolean isOrdered(Received message) {
    return message.isOrdered();
  }

  /** Returns the name of the delivering broker, or empty if the message was created for a test. */
  public static Optional<String> broker(Received message) {
    return message.broker();
  }

  /** Returns the id of the client that received the message. */
  public static String receiver(Received message) {
    return message.origin().clientContext().clientId();
  }

  /** Returns the code of the last error response, or else {@link ProtocolCodes#NONE}. */
  public static int code(ClientException failure) {
    return failure.code();
  }

  /** Stops a subscription from fetching, and returns immediately. It must still be closed. */
  public static void beginToClose(Subscription subscription) {
    subscription.beginToClose();
  }

  /** Returns the message that {@link Received#reply} would send. */
  public static Outgoing replyTo(Received received, byte[] body) {
    return ReplyCorrelator.replyTo(received, body);
  }

  /**
   * Sends a reply through the broker that delivered a message. Returns false if the requester is
   * gone.
   */
  public static boolean reply(Received received, Outgoing reply) {
    return ReplyCorrelator.send(received, reply);
  }

  /**
   * Sends {@code message} to the broker that delivered {@code other}, and waits. A retry after a
   * lost response may store the message twice.
   */
  public static void sendBeside(Received other, Outgoing message) {
    send(other.origin().clientContext(), other.origin().broker(), message);
  }

  /**
   * Sends a message to the named broker, which must host the message's topic, and waits. A retry
   * after a lost response may store the message twice.
   */
  public void sendTo(String broker, Outgoing message) {
    client.requireUsable();
    ServerChannel channel =
        await(clientContext.topicRouteCache().query(message.topic())).brokerQueues().stream()
            .map(PublishedRoute.BrokerQueues::broker)
            .filter(it -> it.name().equals(broker))
            .findFirst()
            .orElseThrow(() ->
                new ClientException(
                    ClientException.Kind.UNAVAILABLE,
                    "broker %s does not serve the topic %s at present; try again later"
                        .formatted(broker, message.topic())));
    send(clientContext, channel, message);
  }

  private static void send(ClientContext clientContext, ServerChannel broker, Outgoing message) {
    OutboundRequest request =
        message.toRequest(
            new OutboundRequest(ProtocolCodes.SEND),
            clientContext.producerGroup(),
            OutboundRequest.ANY_QUEUE,
            clientContext.clock().nowMs(),
            clientContext.idGenerator().next());
    await(clientContext.send(broker, request, "sending " + message));
  }

  /** Waits for a future that has its own timeout. */
  public static <T> T await(CompletableFuture<T> request) {
    return ClientFutures.await(request, () -> "a request");
  }

  /**
   * Replies to a message, and waits until the requester confirms with a reply of its own.
   *
   * @param reply builds the reply from the correlation id that the confirming reply must carry
   * @return false if no confirming reply arrived in time
   */
  public static boolean exchange(
      Received received, Function<String, Outgoing> reply, Duration timeout) {
    return received.origin().clientContext().replyCorrelator().exchange(received, reply, timeout);
  }

  /** Like {@link EscrowClient#request}, but returns the whole reply message. */
  public Received request(Outgoing message, Duration timeout) {
    client.requireUsable();
    return clientContext
        .replyCorrelator()
        .request(
            clientContext,
            client.messageDispatcher(),
            message,
            EscrowClient.checkDuration("the timeout", timeout));
  }

  /**
   * Sets the function that may create a missing topic before a send creates the topic
   * automatically. The function must not block. Its future completes with true if the topic now
   * exists, and with false to leave the topic to automatic creation; a failure fails the send.
   */
  public void onMissingTopic(Function<String, CompletableFuture<Boolean>> creator) {
    clientContext.topicRouteCache().setTopicCreator(creator);
  }

  /** Returns the repeatable tasks that closing the client starts, and waits for. Modifiable. */
  public Set<Supplier<CompletableFuture<?>>> closeHooks() {
    return client.closeHooks();
  }

  /** Whether no name server is reachable. */
  public boolean isCutOff() {
    return outage().isPresent();
  }

  /** Returns the connection failure, including the address, if no name server is reachable. */
  public Optional<ClientException> outage() {
    return clientContext.topicRouteCache().outage();
  }

  /**
   * Returns a future with the same outcome that completes on a callback thread, which the
   * application may block.
   */
  public <T> CompletableFuture<T> onCallbackThread(CompletableFuture<T> outcome) {
    return client.messageDispatcher().onCallbackThread(outcome);
  }

  /**
   * Connects to all brokers and waits up to one second for the connections, so that the first
   * message need not wait.
   */
  public void prepare() {
    TopicRouteCache topicRouteCache = clientContext.topicRouteCache();
    CompletableFuture<?> handshakes =
        topicRouteCache
            .query(ProtocolCodes.TRANSACTION_TOPIC)
            .thenCompose(all ->
                ClientFutures.allCompleted(
                    all.brokerQueues().stream()
                        .map(it -> clientContext.sendHeartbeat(it.broker()))
                        .toList()));
    for (int poll = 0; poll < MAX_PREPARE_POLLS && topicRouteCache.outage().isEmpty(); poll++) {
      if (ClientFutures.awaitCompletion(handshakes, POLL_INTERVAL_NANOS)) {
        return;
      }
    }
  }

  /** Returns the clock by which the client's timeouts expire. */
  public ClientClock clock() {
    return clientContext.clock();
  }

  /** Refreshes the cached route of a topic in the background. */
  public void refreshRoute(String topic) {
    clientContext.topicRouteCache().refresh(topic);
  }

  /** Returns a new unique message id. */
  public String newId() {
    return clientContext.idGenerator().next();
  }

  /** Signs subsequent requests as another user. An empty name disables signing. */
  public void signAs(String user, String secret) {
    clientContext.transport().signWith(user.isEmpty() ? null : new RequestSigner(user, secret));
  }

  /** Runs a non-blocking task after a delay, unless the client is closed by then. */
  public void later(Duration pause, Runnable task) {
    clientContext.schedule(pause.toMillis(), task);
  }

  /**
   * Starts answering the check-backs for a producer group's single-message transactions.
   * Check-backs for multi-message transactions are answered with {@code UNKNOWN}.
   */
  public void answerCheckBacks(String group, Function<StoredMessage, Outcome> resolver) {
    client.registerCheckBack(
        group,
        (key, held) ->
            held.topic().equals(ProtocolCodes.TRANSACTION_TOPIC)
                ? Outcome.UNKNOWN
                : resolver.apply(held));
  }

  /**
   * Fetches a topic's readable queues from a name server, sorted. Returns an empty list if the
   * topic does not exist.
   */
  public List<QueueName> readQueues(String topic) {
    return await(clientContext.topicRouteCache().query(topic)).readQueues(topic);
  }

  /**
   * Returns a topic's writable queues, sorted. If the topic does not exist, returns the queues that
   * the first send will create.
   */
  public CompletableFuture<List<QueueName>> writeQueues(String topic) {
    return clientContext
        .topicRouteCache()
        .forSending(topic, clientContext.transport().deadline())
        .thenApply(route -> route.writeQueues(topic));
  }

  /** Like {@link #writeQueues}, for EscrowMQ, whose routes also list the brokers that are down. */
  public CompletableFuture<List<QueueName>> listedWriteQueues(String topic) {
    return withLayout(topic, (queues, version) -> queues);
  }

  /**
   * Like {@link #listedWriteQueues}, and passes the queues and their layout version to a function.
   */
  public <T> CompletableFuture<T> withLayout(
      String topic, BiFunction<List<QueueName>, Integer, T> function) {
    return clientContext
        .topicRouteCache()
        .forSending(topic, clientContext.transport().deadline())
        .thenApply(
            route -> function.apply(route.listedWriteQueues(topic), route.layout().version()));
  }

  /** Returns a random writable queue of a topic, preferring a healthy broker. */
  public CompletableFuture<QueueName> anyQueue(String topic) {
    return clientContext
        .topicRouteCache()
        .forSending(topic, clientContext.transport().deadline())
        .thenApply(route -> {
          String broker =
              ServerChannel.choose(
                      route.writableBrokers(), clientContext.clock().random().nextInt())
                  .name();
          List<QueueName> brokerQueues =
              route.writeQueues(topic).stream().filter(it -> it.broker().equals(broker)).toList();
          return brokerQueues.get(clientContext.clock().random().nextInt(brokerQueues.size()));
        });
  }

  /** Fetches the names of the brokers that host a topic from a name server. */
  public List<String> brokers(String topic) {
    return await(clientContext.topicRouteCache().query(topic)).brokerQueues().stream()
        .filter(PublishedRoute.BrokerQueues::listed)
        .map(it -> it.broker().name())
        .toList();
  }

  /**
   * Returns the names of a topic's brokers from the cached route, including brokers that have
   * recently gone missing. Callbacks on the returned future must not block.
   */
  public CompletableFuture<List<String>> knownBrokers(String topic) {
    client.requireUsable();
    return clientContext
        .topicRouteCache()
        .of(topic)
        .thenApply(route -> {
          if (route.brokerQueues().isEmpty()) {
            throw new ClientException(
                ClientException.Kind.UNAVAILABLE,
                "no broker serves the topic " + topic + " at present; try again later");
          }
          return route.brokerQueues().stream().map(it -> it.broker().name()).toList();
        });
  }

  /** Returns the names of all EscrowMQ brokers from the cached route; none for Apache RocketMQ. */
  public CompletableFuture<List<String>> allBrokers() {
    return clientContext
        .topicRouteCache()
        .of(ProtocolCodes.TRANSACTION_TOPIC)
        .thenApply(PublishedRoute::brokerNames);
  }

  /** Sends a best-effort request to one of these brokers, preferring a healthy broker. */
  public CompletableFuture<InboundFrame> notifyAnyBroker(
      List<String> brokers, OutboundRequest request) {
    List<ServerChannel> all = brokers.stream().map(clientContext.brokerRegistry()::named).toList();
    ServerChannel broker = ServerChannel.choose(all, 0);
    BooleanSupplier preferred = () -> broker.equals(ServerChannel.choose(all, 0));
    return clientContext.sendWithShortTimeout(
        new RetryingRequest.FixedOperation(broker, request, "notifying", Set.of(), preferred));
  }

  /** Returns the queue of an ordering key among the result of {@link #writeQueues}. */
  public static QueueName queueOf(String orderingKey, List<QueueName> queues) {
    return queues.get(KeyLayout.queueIndexOf(orderingKey, queues.size()));
  }

  /** Returns the exception for a feature that the server does not have. */
  public static ClientException unsupported(String message) {
    return new ClientException(
        ClientException.Kind.REFUSED, ProtocolCodes.NOT_SUPPORTED, message, null);
  }

  /** Returns the address of a broker that has appeared in a route. */
  public ServerEndpoint address(String broker) {
    return clientContext.brokerRegistry().named(broker).serverEndpoint();
  }

  /**
   * Sends a request to a broker that has appeared in a route, and retries if no response arrives.
   * Callbacks on the returned future must not block.
   *
   * @param acceptedCodes additional response codes that count as success
   */
  public CompletableFuture<InboundFrame> ask(
      String broker, OutboundRequest request, String description, Set<Integer> acceptedCodes) {
    RetryingRequest.FixedOperation fixedOperation =
        new RetryingRequest.FixedOperation(
            clientContext.brokerRegistry().named(broker),
            request,
            description,
            acceptedCodes,
            () -> true);
    return begin(fixedOperation);
  }

  private CompletableFuture<InboundFrame> begin(RetryingRequest.FixedOperation fixedOperation) {
    return fixedOperation.outboundRequest().timeoutMs() > OutboundRequest.DEFAULT_TIMEOUT_MS
        ? clientContext.sendLongPoll(fixedOperation)
        : RetryingRequest.begin(clientContext.transport(), fixedOperation);
  }

  /**
   * Like {@link #ask}, for a request that is safe to repeat: a lost response does not leave the
   * outcome in doubt, so a failure is never {@code OUTCOME_UNKNOWN}. Only the success code counts
   * as success.
   */
  public CompletableFuture<InboundFrame> askRepeatable(
      String broker, OutboundRequest request, String description) {
    ServerChannel serverChannel = clientContext.brokerRegistry().named(broker);
    return begin(
        new RetryingRequest.FixedOperation(
            serverChannel, request, description, Set.of(), () -> true, true));
  }

  /**
   * Sends a request to any name server and waits. {@link ProtocolCodes#NOTHING_STORED} counts as
   * success.
   */
  public InboundFrame askNameServer(OutboundRequest request, String description) {
    return await(
        clientContext.topicRouteCache().query(request, description, ProtocolCodes.NOTHING_STORED));
  }

  /**
   * Joins a group whose queues are assigned among the members. Returns an action that leaves the
   * group and waits for completion.
   */
  public Runnable join(ConsumerGroupSpec consumerGroupSpec, AssignmentListener listener) {
    QueueRebalancer queueRebalancer =
        new QueueRebalancer(clientContext, consumerGroupSpec, listener::onAssigned);
    Future<?> tick =
        clientContext
            .transport()
            .scheduleRepeating(
                TICK_INTERVAL_MS, () -> queueRebalancer.tick(clientContext.clock().nanos()));
    return () -> {
      tick.cancel(false);
      await(queueRebalancer.leave());
    };
  }

  /** Returns the ids of a broker's store; empty if the server has none. */
  public CompletableFuture<Optional<StoreIdentity>> storeIdentity(String broker) {
    OutboundRequest request = new OutboundRequest(ProtocolCodes.GET_STORE_IDENTITY);
    return ask(broker, request, "requesting the cluster id", Set.of(ProtocolCodes.NOT_SUPPORTED))
        .thenApply(response -> StoreIdentity.of(response, address(broker)));
  }

  /** Like {@link #storeIdentity(String)}, from any broker, preferring a healthy one. */
  public CompletableFuture<Optional<StoreIdentity>> storeIdentity() {
    return allBrokers()
        .thenApply(names -> names.stream().map(clientContext.brokerRegistry()::named).toList())
        .thenCompose(all ->
            all.isEmpty()
                ? CompletableFuture.completedFuture(Optional.empty())
                : storeIdentity(ServerChannel.choose(all, 0).name()));
  }
}
