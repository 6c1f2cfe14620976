package io.escrowmq.light;

import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A set of messages that become visible atomically. All messages are held by one broker, which the
 * first message determines. For use by one thread at a time.
 *
 * <p>The guarantee depends on this order: {@link #send} all messages, commit the application's
 * local transaction, then {@link #commit}. If the process crashes in between, the broker calls the
 * {@link CheckBack} of any client in the producer group.
 */
public final class Transaction {

  private static final Logger log = LoggerFactory.getLogger(Transaction.class);

  private final Transactions transactions;
  private final String key;

  /** The response for each added message, by sequence number. */
  private final List<CompletableFuture<InboundFrame>> holds = new ArrayList<>();

  /** The last messages, which are not yet known to be held. */
  private final List<Addition> unconfirmed = new ArrayList<>();

  /** The routes in use. A transaction keeps them, so that its keys stay on its broker. */
  private final Map<String, PublishedRoute> routes = new HashMap<>();

  private @Nullable ServerChannel broker;

  private @Nullable ClientException failure;
  private Outcome decided = Outcome.UNKNOWN;

  private record Addition(int sequence, Outgoing message, String id, long bornMs) {}

  Transaction(Transactions transactions, String key) {
    this.transactions = transactions;
    this.key = key;
  }

  /** Returns the key passed to {@link EscrowClient#begin}. */
  public String key() {
    return key;
  }

  /** Adds one message, as {@link #sendAll} does. */
  public void send(Outgoing message) {
    sendAll(List.of(message));
  }

  /**
   * Adds messages in one round trip, up to 1,024 per transaction. When this method returns, the
   * messages are held durably and are invisible until the decision. Messages of one queue appear in
   * the order in which they were added.
   *
   * @throws ClientException if any message is not known to be held; the transaction can then only
   *     be rolled back
   * @throws IllegalArgumentException if a message has an idempotency key; the transaction's key
   *     serves that purpose
   * @throws IllegalStateException if the transaction is decided or can only be rolled back
   */
  public void sendAll(List<Outgoing> messages) {
    sendAllAsync(messages);
    awaitHeld();
  }

  /**
   * Like {@link #sendAll}, but does not wait until the messages are held. Call {@link #awaitHeld}
   * before committing the local transaction, and do not change the bodies until then.
   *
   * @throws ClientException if a message has no route; the transaction can then only be rolled back
   */
  public void sendAllAsync(List<Outgoing> messages) {
    requireNoFailure();
    if (decided != Outcome.UNKNOWN) {
      throw new IllegalStateException("transaction " + key + " is already decided: " + decided);
    }
    if (messages.stream().anyMatch(it -> it.find(PropertyCodec.IDEMPOTENCY_KEY).isPresent())) {
      throw new IllegalArgumentException(
          "a message in a transaction cannot have an idempotency key");
    }
    try {
      add(messages);
    } catch (ClientException e) {
      throw failed(e);
    }
  }

  /**
   * Waits until all added messages are held durably.
   *
   * @throws ClientException if any message is not known to be held; the transaction can then only
   *     be rolled back
   * @throws IllegalStateException if the transaction can only be rolled back
   */
  public void awaitHeld() {
    requireNoFailure();
    try {
      long deadline = transactions.deadline();
      for (Addition addition : unconfirmed) {
        while (isStale(addition)) {
          routeAgain(deadline);
        }
        transactions.checkOrdering(
            ClientFutures.await(holds.get(addition.sequence()), this::describeAdding));
      }
      unconfirmed.clear();
    } catch (ClientException e) {
      throw failed(e);
    }
  }

  /** Waits for a message's response, and returns whether a resize has outdated its route. */
  private boolean isStale(Addition addition) {
    return ClientFutures.await(
        holds
            .get(addition.sequence())
            .handle((held, cause) ->
                cause != null
                    && ClientFutures.failureOf(cause).code() == ProtocolCodes.STALE_LAYOUT),
        this::describeAdding);
  }

  /**
   * Sends the refused messages again. A transaction without other messages may change its broker.
   */
  private void routeAgain(long deadline) {
    List<Addition> refused = unconfirmed.stream().filter(this::isStale).toList();
    TopicRouteCache cache = transactions.clientContext().topicRouteCache();
    for (String topic : refused.stream().map(it -> it.message().topic()).distinct().toList()) {
      routes.computeIfPresent(
          topic,
          (same, old) ->
              ClientFutures.await(
                  cache.afterRefusal(topic, old, "the topic is being resized", deadline),
                  this::describeAdding));
    }
    broker = refused.size() == holds.size() ? null : broker;
    submit(refused, deadline);
  }

  private ClientException failed(ClientException cause) {
    failure = cause;
    if (cause.kind() == ClientException.Kind.REFUSED) {
      // A cached route may list a queue that its topic no longer has. Without a refresh, the next
      // transactions would be refused too.
      routes.keySet().forEach(transactions.clientContext().topicRouteCache()::refresh);
    }
    return cause;
  }

  private String describeAdding() {
    return "adding a message to transaction " + key;
  }

  private void add(List<Outgoing> messages) {
    long deadline = transactions.deadline();
    routes.replaceAll((topic, route) ->
        route.exists() || messages.stream().noneMatch(it -> it.topic().equals(topic))
            ? route
            : afterCreation(route, routeOf(topic, deadline)));
    ClientContext context = transactions.clientContext();
    List<Addition> additions = new ArrayList<>();
    for (Outgoing message : messages) {
      additions.add(
          new Addition(
              holds.size() + additions.size(),
              message,
              message.id(context.idGenerator()),
              context.clock().nowMs()));
    }
    submit(additions, deadline);
    unconfirmed.addAll(additions);
  }

  /** A cluster spreads a new topic at once, which must not move this transaction's keys. */
  private PublishedRoute afterCreation(PublishedRoute assumed, PublishedRoute actual) {
    boolean spread = actual.layout().version() > KeyLayout.FIRST_VERSION;
    return spread && assumed.writableBrokers().get(0).equals(broker) ? assumed : actual;
  }

  private void submit(List<Addition> additions, long deadline) {
    String description = describeAdding();
    List<KeyLayout.TargetQueue> targetQueues = new ArrayList<>();
    for (Addition addition : additions) {
      Outgoing message = addition.message();
      PublishedRoute route =
          routes.computeIfAbsent(message.topic(), topic -> routeOf(topic, deadline));
      if (broker == null && transactions.mayRepeatKeys()) {
        route = routeOfFirstAttempt(message, route, deadline);
        routes.put(message.topic(), route);
      }
      targetQueues.add(selectQueue(message, route));
    }
    // Only a request with the key can be ordered.
    String id = transactions.isOrdered() ? null : confirmedId();
    for (int i = 0; i < additions.size(); i++) {
      Addition addition = additions.get(i);
      OutboundRequest request =
          new OutboundRequest(ProtocolCodes.ADD_TO_TRANSACTION)
              .with("sequence", addition.sequence());
      request =
          id == null ? request.with("transactionKey", key) : request.with("transactionId", id);
      request = transactions.isOrdered() ? request.with("ordered", true) : request;
      KeyLayout.TargetQueue targetQueue = targetQueues.get(i);
      transactions
          .lingerOf(targetQueue.broker())
          .onHalfMessage(transactions.clientContext().clock().nanos());
      request =
          addition
              .message()
              .toRequest(
                  KeyLayout.naming(targetQueue.version(), request),
                  transactions.group(),
                  targetQueue.queue(),
                  addition.bornMs(),
                  addition.id());
      // If there is only one message, this thread writes the request itself, which is fastest.
      // Otherwise a writer thread writes the requests together.
      CompletableFuture<InboundFrame> hold =
          transactions.send(
              targetQueue.broker(), request, description, deadline, additions.size() == 1);
      if (addition.sequence() < holds.size()) {
        Future<?> unused = holds.set(addition.sequence(), hold);
      } else {
        holds.add(hold);
      }
    }
  }

  /**
   * Returns the route by which this key was used before a resize, or else the given route.
   *
   * @throws ClientException if a former broker has decided the key's transaction
   */
  private PublishedRoute routeOfFirstAttempt(Outgoing first, PublishedRoute route, long deadline) {
    if (route.earlierLayouts().isEmpty()) {
      return route;
    }
    Map<ServerChannel, KeyLayout> former = new LinkedHashMap<>();
    route.earlierLayouts().forEach(layout -> former.put(brokerIn(layout, first), layout));
    former.remove(brokerIn(route.layout(), first));
    for (Map.Entry<ServerChannel, KeyLayout> each : former.entrySet()) {
      InboundFrame found =
          ClientFutures.await(
              transactions.send(
                  each.getKey(),
                  opening().with("existingOnly", true),
                  describeAdding(),
                  deadline,
                  true),
              this::describeAdding);
      if (!found.field("transactionId").isEmpty()) {
        return route.withLayout(each.getValue());
      }
    }
    return route;
  }

  private ServerChannel brokerIn(KeyLayout layout, Outgoing first) {
    String orderingKey = first.orderingKey();
    return orderingKey == null
        ? layout.shareOf(key).broker()
        : layout.selectQueue(orderingKey).broker();
  }

  private OutboundRequest opening() {
    return new OutboundRequest(ProtocolCodes.OPEN_TRANSACTION)
        .with("producerGroup", transactions.group())
        .with("transactionKey", key);
  }

  private PublishedRoute routeOf(String topic, long deadline) {
    return ClientFutures.await(
        transactions.clientContext().topicRouteCache().forSending(topic, deadline),
        this::describeAdding);
  }

  /** Returns the transaction's id, or null if the broker has not confirmed any message. */
  private @Nullable String confirmedId() {
    for (CompletableFuture<InboundFrame> hold : holds) {
      if (hold.isDone() && !hold.isCompletedExceptionally()) {
        return hold.join().field("transactionId");
      }
    }
    return null;
  }

  /**
   * Chooses a message's queue and, for the first message, the transaction's broker. The message's
   * ordering key, or else the transaction key, determines the broker, so a transaction that is
   * repeated after a crash reaches the same broker.
   */
  private KeyLayout.TargetQueue selectQueue(Outgoing message, PublishedRoute route) {
    Optional<KeyLayout.TargetQueue> ordered = message.selectQueue(route.layout());
    ServerChannel holder =
        broker != null
            ? broker
            : ordered
                .map(KeyLayout.TargetQueue::broker)
                .orElseGet(() -> route.writableBrokerOf(key));
    broker = holder;
    KeyLayout.TargetQueue anyQueue =
        new KeyLayout.TargetQueue(holder, OutboundRequest.ANY_QUEUE, KeyLayout.NO_VERSION);
    KeyLayout.TargetQueue targetQueue = ordered.orElse(anyQueue);
    if (!route.exists()) { // this message creates its topic
      return targetQueue.broker().equals(holder) ? targetQueue : anyQueue;
    }
    if (!targetQueue.broker().equals(holder) || !route.writableBrokers().contains(holder)) {
      throw new ClientException(
          ClientException.Kind.REFUSED,
          ("%s must go to a broker other than %s, which holds transaction %s. Create the"
                  + " topic's queues on all brokers, send the message that has an ordering key first,"
                  + " or use one transaction per broker")
              .formatted(message, holder.name(), key));
    }
    return targetQueue;
  }

  /**
   * Makes all messages visible atomically. May be repeated.
   *
   * @throws ClientException {@code CONFLICT} if the transaction was already rolled back elsewhere.
   *     {@code UNAVAILABLE} and {@code OUTCOME_UNKNOWN} need no action, because the broker will
   *     check back
   * @throws IllegalStateException if the transaction was rolled back through this object, or can
   *     only be rolled back
   */
  public void commit() {
    awaitHeld();
    ClientFutures.await(decide(Outcome.COMMIT, true), () -> describe(Outcome.COMMIT));
  }

  /**
   * Like {@link #commit}, but does not wait: once the local transaction has committed, the
   * application's user need not wait for an unavailable broker. A failure is also logged.
   *
   * @return a future that fails with a {@link ClientException} as the cause
   */
  public Future<?> commitAsync() {
    awaitHeld();
    return inBackground(decide(Outcome.COMMIT, false));
  }

  /**
   * Like {@link #commitAsync}, for a caller that does not wait for the result. Under load, the
   * decision is delayed by a few milliseconds at most, to share a socket write and a sync with the
   * next message of the same {@link Transactions}. The future completes when the decision is
   * durable.
   */
  public CompletableFuture<?> commitDeferred() {
    awaitHeld();
    markDecided(Outcome.COMMIT);
    String id = confirmedId();
    return inBackground(
        broker == null || id == null
            ? ClientFutures.DONE
            : transactions.sendDeferred(
                broker, decision(id, Outcome.COMMIT), describe(Outcome.COMMIT)));
  }

  /**
   * Discards all messages. May be repeated.
   *
   * @throws ClientException as for {@link #commit}
   * @throws IllegalStateException if the transaction was committed through this object
   */
  public void rollback() {
    ClientFutures.await(decide(Outcome.ROLLBACK, true), () -> describe(Outcome.ROLLBACK));
  }

  /** Like {@link #rollback}, but does not wait; see {@link #commitAsync}. */
  public Future<?> rollbackAsync() {
    return inBackground(decide(Outcome.ROLLBACK, false));
  }

  private CompletableFuture<?> inBackground(CompletableFuture<?> decision) {
    transactions.messageDispatcher().trackDecision(this, decision);
    ClientFutures.whenComplete(
        decision,
        (response, cause) -> {
          if (cause != null && cause.kind() == ClientException.Kind.CONFLICT) {
            log.error(
                "Transaction {} already has the opposite decision: {}", key, cause.getMessage());
          } else if (cause != null) {
            log.warn("{}; the broker will check back", cause.getMessage());
          }
        });
    return decision.copy();
  }

  private void requireNoFailure() {
    if (failure != null) {
      throw new IllegalStateException("transaction " + key + " can only be rolled back", failure);
    }
  }

  private void markDecided(Outcome outcome) {
    if (decided != Outcome.UNKNOWN && decided != outcome) {
      throw new IllegalStateException("transaction " + key + " is already decided: " + decided);
    }
    decided = outcome;
  }

  private CompletableFuture<?> decide(Outcome outcome, boolean mayBlock) {
    markDecided(outcome);
    // A rollback may need the transaction id from a response that has not arrived yet.
    CompletableFuture<Boolean> responded = ClientFutures.allCompleted(holds);
    return responded.isDone()
        ? sendDecision(outcome, mayBlock)
        : responded.thenCompose(unused -> sendDecision(outcome, false));
  }

  private CompletableFuture<?> sendDecision(Outcome outcome, boolean mayBlock) {
    ServerChannel holder = broker;
    String id = confirmedId();
    if (holder == null || holds.isEmpty() || mayBeForeign()) {
      return ClientFutures.DONE;
    }
    long deadline = transactions.deadline();
    if (id != null) {
      return transactions.send(
          holder, decision(id, outcome), describe(outcome), deadline, mayBlock);
    }
    // No message was acknowledged, so the transaction id is unknown. Open the transaction to get
    // the id and then decide it, because a message may still reach the broker.

    return transactions
        .send(holder, opening(), describe(outcome), deadline, mayBlock)
        .thenCompose(opened ->
            transactions.send(
                holder,
                decision(opened.field("transactionId"), outcome),
                describe(outcome),
                deadline,
                false));
  }

  private OutboundRequest decision(String transactionId, Outcome outcome) {
    OutboundRequest decision =
        new OutboundRequest(ProtocolCodes.DECIDE_TRANSACTION)
            .with("producerGroup", transactions.group())
            .with("transactionId", transactionId)
            .with("decision", outcome.name());
    return outcome == Outcome.COMMIT
        ? decision.with("messages", "0-" + (holds.size() - 1))
        : decision;
  }

  private String describe(Outcome outcome) {
    return (outcome == Outcome.COMMIT ? "committing" : "rolling back") + " transaction " + key;
  }

  /**
   * Whether the transaction key may belong to another caller's transaction, which this object must
   * not decide. That is the case if the broker has confirmed none of this object's messages and the
   * first failure was definite. If the broker does hold messages of this object, a check-back
   * decides them.
   */
  private boolean mayBeForeign() {
    return confirmedId() == null
        && holds.get(0).handle((held, cause) -> ClientFutures.failureOf(cause).kind()).join()
            != ClientException.Kind.OUTCOME_UNKNOWN;
  }
}
