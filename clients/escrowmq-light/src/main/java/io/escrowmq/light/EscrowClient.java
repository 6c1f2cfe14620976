package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.GracefulShutdown;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.ListenerThreadFactory;
import io.escrowmq.light.internal.MessageIdGenerator;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.RequestSigner;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.light.internal.ServerEndpoint;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A client for EscrowMQ. Create one per application and share it among all threads, including
 * virtual threads.
 *
 * <pre>{@code
 * try (EscrowClient client = EscrowClient.at("127.0.0.1:9876").start()) {
 *   client.listen(Listening.to("orders", "billing"), order -> bill(order.text()));
 *   client.send(Outgoing.to("orders", "one coffee"));
 * }
 * }</pre>
 *
 * <p>If a response is lost, the client retries until its timeout, and the broker stores the message
 * only once. Methods throw {@link IllegalStateException} after the client is closed.
 */
public final class EscrowClient implements AutoCloseable {

  private final ClientContext clientContext;
  private final MessageDispatcher messageDispatcher;
  private final CheckBackDispatcher checkBackDispatcher;
  private final @Nullable Transactions transactions;
  private final Set<Subscription> subscriptions = ConcurrentHashMap.newKeySet();
  private final Set<Supplier<CompletableFuture<?>>> closeHooks = ConcurrentHashMap.newKeySet();
  private volatile boolean closing;

  private EscrowClient(Builder settings) {
    ClientTransport transport =
        new ClientTransport(
            settings.tls, settings.signer, settings.timeout, settings.events, settings.clock);
    MessageIdGenerator idGenerator = new MessageIdGenerator();
    String clientId = "light-" + ProcessHandle.current().pid() + "-" + idGenerator.next();
    TopicRouteCache topicRouteCache =
        new TopicRouteCache(transport, settings.servers, clientId, this::handleBrokerRequest);
    // Register the producer group even without transactions, because Apache RocketMQ pushes replies
    // only to producers.
    topicRouteCache.brokerRegistry().addProducerGroup(settings.producerGroup);
    this.checkBackDispatcher = new CheckBackDispatcher(transport);
    this.clientContext =
        new ClientContext(
            transport,
            topicRouteCache,
            idGenerator,
            clientId,
            settings.producerGroup,
            new ConcurrentHashMap<>(),
            new ReplyCorrelator(),
            new Semaphore(1));
    this.messageDispatcher =
        new MessageDispatcher(
            clientContext, settings.inFlightLimit.get(), settings.compressBatches);
    messageDispatcher.start();
    topicRouteCache.start();
    this.transactions =
        settings.checkBack == null
            ? null
            : transactions(settings.producerGroup, settings.checkBack);
  }

  /**
   * Returns a builder for a new client.
   *
   * @param servers the name server addresses as {@code host:9876}, separated by semicolons or
   *     commas
   * @throws IllegalArgumentException if the list is malformed
   */
  public static Builder at(String servers) {
    return new Builder(servers);
  }

  /**
   * Sends a message and waits until a broker has stored it.
   *
   * @throws ClientException if the message is not known to be stored within the timeout
   */
  public Sent send(Outgoing message) {
    requireUsable();
    return ClientFutures.await(
        messageDispatcher.send(message, clientContext.transport().deadline()),
        () -> "sending " + message);
  }

  /**
   * Sends a message asynchronously. Messages that are in flight together share requests. Order is
   * preserved only among messages with the same ordering key.
   *
   * <p>Blocks while {@link Builder#maxInFlight} messages or 32 MiB are in flight, for at most the
   * client's timeout. A call from {@link ClientEvents} may fail instead of blocking.
   *
   * <p>A failure pauses the message's ordering key: all sends with that key, including resends, are
   * refused until {@link #resumeKey} is called.
   *
   * @return a future that completes on a small thread pool shared by all callbacks of this client.
   *     A failure is a {@link ClientException}, of kind {@code BUSY} if the wait has timed out
   */
  public CompletableFuture<Sent> sendAsync(Outgoing message) {
    requireUsable();
    return messageDispatcher.sendAsync(message);
  }

  /**
   * Ends the pause of an ordering key after a failed {@link #sendAsync}. To leave no gap, first
   * stop the key's senders and wait for their futures; afterwards send the failed messages again,
   * in their order. Has no effect on a key that is not paused.
   */
  public void resumeKey(String topic, String orderingKey) {
    messageDispatcher.resumeKey(topic, orderingKey);
  }

  /**
   * Sends several messages and waits until all sends have completed. Each message succeeds or fails
   * independently; for atomicity, {@link #begin} a transaction.
   *
   * @return a completed future for each message, in the same order: {@code join()} returns the send
   *     result or throws with a {@link ClientException} as the cause
   */
  public List<CompletableFuture<Sent>> sendEach(List<Outgoing> messages) {
    requireUsable();
    List<CompletableFuture<Sent>> all = messageDispatcher.sendEach(messages);
    for (CompletableFuture<Sent> one : all) {
      ClientFutures.await(
          one.handle((sent, failure) -> true), () -> "sending " + all.size() + " messages");
    }
    return Collections.unmodifiableList(all);
  }

  /**
   * Sends a message and waits for a listener's {@link Received#reply}.
   *
   * @param timeout the total timeout for the send and the reply
   * @throws ClientException {@code NO_REPLY} if the message is stored but no reply arrived in time;
   *     otherwise as for {@link #send}
   */
  public byte[] request(Outgoing message, Duration timeout) {
    return new Wire(this).request(message, timeout).body();
  }

  /**
   * Returns the transactions of a producer group and starts answering the group's check-backs. An
   * alternative to {@link Builder#transactions} for applications that learn the group name later or
   * have several groups.
   *
   * @throws IllegalStateException if this client already answers check-backs for the group
   */
  public Transactions transactions(String group, CheckBack checkBack) {
    Objects.requireNonNull(checkBack, "answers");
    // Answer UNKNOWN for a half message from an official producer in this group. The application
    // did not choose that message's id, so it cannot look up the outcome.
    registerCheckBack(
        group,
        (key, halfMessage) ->
            halfMessage.topic().equals(ProtocolCodes.TRANSACTION_TOPIC)
                ? checkBack.outcomeOf(key)
                : Outcome.UNKNOWN);
    return new Transactions(this, group, clientContext.transport().timeout());
  }

  void registerCheckBack(String group, CheckBackDispatcher.OutcomeResolver checkBack) {
    requireUsable();
    checkBackDispatcher.add(PropertyCodec.checked("the producer group", group), checkBack);
    clientContext.brokerRegistry().addProducerGroup(group);
    clientContext.brokerRegistry().keepAllConnected(ProtocolCodes.TRANSACTION_TOPIC);
  }

  ClientContext clientContext() {
    return clientContext;
  }

  Set<Supplier<CompletableFuture<?>>> closeHooks() {
    return closeHooks;
  }

  MessageDispatcher messageDispatcher() {
    return messageDispatcher;
  }

  /**
   * Begins a transaction. Nothing is sent before the first message.
   *
   * @param key identifies the transaction to the {@link CheckBack}. Must be unique within the
   *     producer group and never reused; 1 to 255 bytes of UTF-8
   * @throws IllegalStateException if the client was started without {@link Builder#transactions}
   */
  public Transaction begin(String key) {
    if (transactions == null) {
      throw new IllegalStateException(
          "cannot begin a transaction without a check-back handler, which resolves it after"
              + " a crash; start the client with transactions(group, checkBack)");
    }
    return transactions.begin(key);
  }

  /**
   * Subscribes a listener that receives messages one at a time, until the subscription or the
   * client is closed.
   */
  public Subscription listen(Listening listening, Listener<Received> listener) {
    return listen(listening, 1, messages -> listener.handle(messages.get(0)));
  }

  /**
   * Subscribes a listener that receives the available messages in batches; the client does not wait
   * to fill a batch. If the listener fails on a batch, the messages are passed again one at a time.
   *
   * @param maxBatchSize the maximum batch size: 1 to 256, or up to 1,024 with {@link
   *     Listening#byQueue} or a broadcast
   */
  public Subscription listen(
      Listening listening, int maxBatchSize, Listener<List<Received>> listener) {
    return listen(
        listening,
        new ListenerOptions(maxBatchSize, false, ListenerOptions.PLATFORM_THREADS),
        listening.isBroadcast()
            ? listener
            : messages -> {
              RunningCall.current().ifPresent(RunningCall::markUncheckpointed);
              listener.handle(messages);
            });
  }

  Subscription listen(
      Listening listening, ListenerOptions options, Listener<List<Received>> listener) {
    listening.checkBatchSize(options.batchSize());
    synchronized (subscriptions) {
      if (closing) {
        throw new IllegalStateException("the client is closed");
      }
      Subscription subscription =
          new Subscription(
              clientContext,
              listening,
              new ListenerPool.BatchListener(listener, options),
              subscriptions::remove);
      subscriptions.add(subscription);
      subscription.start();
      return subscription;
    }
  }

  private int handleBrokerRequest(ServerChannel broker, InboundFrame request) {
    switch (request.code()) {
      case ProtocolCodes.PUSH_REPLY ->
          clientContext
              .replyCorrelator()
              .onReply(new Received.Origin(clientContext, broker, false), request);
      case ProtocolCodes.CHECK_TRANSACTION -> checkBackDispatcher.dispatch(broker, request);
      case ProtocolCodes.MEMBERS_CHANGED ->
          notifyRebalancer(request.field("consumerGroup"), request);
      case ProtocolCodes.OFFSETS_RESET -> notifyRebalancer(request.field("group"), request);
      default -> {
        return ProtocolCodes.NOT_SUPPORTED;
      }
    }
    return ProtocolCodes.SUCCESS;
  }

  private void notifyRebalancer(String group, InboundFrame request) {
    QueueRebalancer queueRebalancer = clientContext.rebalancers().get(group);
    if (queueRebalancer != null) {
      queueRebalancer.handleNotification(request);
    }
  }

  /**
   * Throws if the client is closed or closing. While it is closing, listener threads are exempt, so
   * that they can still send while they finish their last messages.
   */
  void requireUsable() {
    if (clientContext.transport().isClosed()
        || (closing && !ListenerThreadFactory.isListenerThread())) {
      throw new IllegalStateException("the client is closed");
    }
  }

  /**
   * Closes the subscriptions, waits for in-flight messages, and shuts down connections and threads,
   * all within about 20 s. Sends that are still in flight then fail. Open transactions stay open,
   * and brokers check back with another client. When called from a listener, returns immediately
   * and closes in the background.
   */
  @Override
  public void close() {
    List<CompletableFuture<?>> hooks =
        closeHooks.stream().<CompletableFuture<?>>map(Supplier::get).toList();
    synchronized (subscriptions) {
      closing = true;
    }
    subscriptions.forEach(Subscription::beginToClose);
    GracefulShutdown.run(clientContext.clock(), deadlineNanos -> finish(hooks, deadlineNanos));
  }

  private void finish(List<CompletableFuture<?>> hooks, long deadlineNanos)
      throws InterruptedException {
    try {
      for (Subscription subscription : subscriptions) {
        subscription.finish(deadlineNanos);
      }
      for (CompletableFuture<?> hook : hooks) {
        ClientFutures.awaitCompletion(hook, deadlineNanos - clientContext.clock().nanos());
      }
      messageDispatcher.drain(deadlineNanos);
    } finally {
      subscriptions.forEach(Subscription::abandon);
      clientContext.transport().close();
      clientContext.topicRouteCache().close();
      messageDispatcher.close();
      clientContext.replyCorrelator().close();
      checkBackDispatcher.close();
    }
  }

  static Duration checkDuration(String name, Duration time) {
    if (time.compareTo(Duration.ofMillis(1)) < 0 || time.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(name + " must be between 1 ms and one day, not " + time);
    }
    return time;
  }

  /** Builds an {@link EscrowClient}. Not thread-safe. */
  public static final class Builder {

    private static final int MAX_IN_FLIGHT_LIMIT = 262_144;

    private final List<ServerEndpoint> servers;
    private @Nullable RequestSigner signer;
    private @Nullable SSLContext tls;
    private String producerGroup = "EMQ_LIGHT";
    private @Nullable CheckBack checkBack;
    private Duration timeout = Duration.ofSeconds(15);
    private ClientEvents events = ClientTransport.NO_EVENTS;
    private Supplier<InFlightLimit> inFlightLimit = InFlightLimit::adaptive;
    private boolean compressBatches;
    private ClientClock clock = ClientClock.SYSTEM;

    private Builder(String servers) {
      List<String> each = Stream.of(servers.split("[;,]", -1)).filter(it -> !it.isBlank()).toList();
      this.servers =
          (each.isEmpty() ? List.of(servers) : each).stream().map(ServerEndpoint::parse).toList();
    }

    /** Signs every request with these credentials, for servers that require authentication. */
    public Builder user(String name, String secret) {
      if (name.isEmpty() || secret.isEmpty()) {
        throw new IllegalArgumentException("the user name and the secret must not be empty");
      }
      signer = new RequestSigner(name, secret);
      return this;
    }

    /**
     * Enables TLS for all connections. A server's certificate must be trusted by the context and
     * must match the host name used to reach the server: both the configured name and the
     * advertised one.
     *
     * @param context {@code SSLContext.getDefault()}, or a context that trusts your own certificate
     *     authority
     */
    public Builder tls(SSLContext context) {
      tls = Objects.requireNonNull(context, "context");
      return this;
    }

    /**
     * Enables {@link EscrowClient#begin} and answers the group's check-backs from startup.
     *
     * @param group the producer group, which must be shared by all instances of one application and
     *     by no other application
     */
    public Builder transactions(String group, CheckBack answers) {
      producerGroup = PropertyCodec.checked("the producer group", group);
      checkBack = Objects.requireNonNull(answers, "answers");
      return this;
    }

    /**
     * Sets the producer group under which operators see this client. Ignored if {@link
     * #transactions} is used.
     */
    public Builder name(String group) {
      if (checkBack == null) {
        producerGroup = PropertyCodec.checked("the producer group", group);
      }
      return this;
    }

    /**
     * Sets how long a request is retried. The default is 15 s, which is longer than a leader
     * election.
     */
    public Builder timeout(Duration time) {
      timeout = checkDuration("the timeout", time);
      return this;
    }

    /**
     * Sets how many messages may be sent but not yet acknowledged. By default the limit is 8,192,
     * and grows up to 65,536 while the brokers acknowledge that many in half a second. The messages
     * in flight are also limited to 32 MiB in total.
     *
     * @param messages 1 to 262,144
     */
    public Builder maxInFlight(int messages) {
      if (messages < 1 || messages > MAX_IN_FLIGHT_LIMIT) {
        throw new IllegalArgumentException(
            "the number of messages in flight must be 1 to "
                + MAX_IN_FLIGHT_LIMIT
                + ", not "
                + messages);
      }
      inFlightLimit = () -> InFlightLimit.fixed(messages);
      return this;
    }

    /**
     * Sets whether the bodies in a record batch are compressed with zlib, which saves network and
     * disk space and costs processor time. Off by default. Messages that are sent singly are not
     * compressed. Consumers need no setting.
     */
    public Builder compressBatches(boolean enabled) {
      compressBatches = enabled;
      return this;
    }

    /** Sets the listener for client events. */
    public Builder events(ClientEvents listener) {
      events = Objects.requireNonNull(listener, "listener");
      return this;
    }

    /** Replaces the system clock, for tests. */
    Builder clock(ClientClock source) {
      clock = source;
      return this;
    }

    /** Starts connecting and returns immediately. No server needs to be available yet. */
    public EscrowClient start() {
      return new EscrowClient(this);
    }
  }
}
