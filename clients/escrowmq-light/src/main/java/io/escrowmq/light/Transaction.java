package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Messages that become visible together or not at all. One broker holds all of them: that of the
 * first one. Used by one thread at a time.
 *
 * <p>The order that keeps the promise: {@link #send} everything, commit the application's own
 * transaction, then {@link #commit}. If the process dies in between, the broker asks the {@link
 * CheckBack} of any client in the producer group.
 */
public final class Transaction {

  private static final Logger log = LoggerFactory.getLogger(Transaction.class);

  private final Transactions of;
  private final String key;
  private @Nullable Link broker;
  private @Nullable String id;
  private int added;
  private @Nullable ClientException failure;
  private Outcome decided = Outcome.UNKNOWN;

  Transaction(Transactions of, String key) {
    this.of = of;
    this.key = key;
  }

  /** As given to {@link EscrowClient#begin}. */
  public String key() {
    return key;
  }

  /** Adds one message, as {@link #sendAll} does. */
  public void send(Outgoing message) {
    sendAll(List.of(message));
  }

  /**
   * Adds messages in one round trip, up to 1,024 in all. When this returns they are held durably,
   * and invisible until the decision. Those of one queue appear in the order in which they were
   * added.
   *
   * @throws ClientException if one of them is not known to be held; then the transaction can only
   *     be rolled back
   * @throws IllegalArgumentException if one has an idempotency key: the transaction's key does that
   * @throws IllegalStateException if the transaction is decided, or can only be rolled back
   */
  public void sendAll(List<Outgoing> messages) {
    requireWhole();
    if (decided != Outcome.UNKNOWN) {
      throw new IllegalStateException("transaction " + key + " was decided as " + decided);
    }
    if (messages.stream().anyMatch(it -> it.find(Properties.IDEMPOTENCY_KEY).isPresent())) {
      throw new IllegalArgumentException(
          "a message of a transaction cannot have an idempotency key");
    }
    try {
      add(messages);
    } catch (ClientException e) {
      failure = e;
      throw e;
    }
  }

  private void add(List<Outgoing> messages) {
    String what = "adding a message to transaction " + key;
    long deadline = of.deadline();
    List<Route.Place> places = new ArrayList<>();
    messages.forEach(message -> places.add(placeOf(message, what, deadline)));
    List<CompletableFuture<Frame>> answers = new ArrayList<>();
    for (int i = 0; i < messages.size(); i++) {
      Request request = new Request(Codes.ADD_TO_TRANSACTION).with("sequence", added++);
      request =
          id == null ? request.with("transactionKey", key) : request.with("transactionId", id);
      Route.Place place = places.get(i);
      long nowMs = of.session().clock().nowMs();
      Outgoing message = messages.get(i);
      request =
          message.into(request, of.group(), place.queue(), nowMs, message.id(of.session().ids()));
      // One message is quickest on this thread; several travel together if a writer has them all.
      answers.add(of.ask(place.broker(), request, what, deadline, messages.size() == 1));
    }
    // All of them first: if one is refused, a rollback still has to find the others.
    Futures.await(Futures.allEnded(answers), () -> what);
    answers.stream()
        .filter(it -> !it.isCompletedExceptionally())
        .findFirst()
        .ifPresent(held -> id = held.join().field("transactionId"));
    answers.forEach(answer -> Futures.await(answer, () -> what));
  }

  /** The same key comes to the same broker after a crash, and finds its transaction. */
  private Route.Place placeOf(Outgoing message, String what, long deadline) {
    Route route =
        Futures.await(of.session().routes().forSending(message.topic(), deadline), () -> what);
    Optional<Route.Place> ordered = message.placeIn(route);
    Link holder =
        broker != null
            ? broker
            : ordered.map(Route.Place::broker).orElseGet(() -> route.senderOf(key));
    broker = holder;
    Route.Place place = ordered.orElse(new Route.Place(holder, Request.ANY_QUEUE));
    if (!route.exists()) { // this message creates its topic
      return place.broker().equals(holder) ? place : new Route.Place(holder, Request.ANY_QUEUE);
    }
    if (!place.broker().equals(holder) || !route.senders().contains(holder)) {
      throw new ClientException(
          ClientException.Kind.REFUSED,
          ("%s belongs to another broker than %s, which holds transaction %s. Give the topic queues"
                  + " on all brokers, begin with the message that has an ordering key, or use a"
                  + " transaction for each broker")
              .formatted(message, holder.name(), key));
    }
    return place;
  }

  /**
   * Makes all messages visible at once. May be repeated.
   *
   * @throws ClientException {@code CONFLICT} if somebody rolled it back before. After {@code
   *     UNAVAILABLE} and {@code OUTCOME_UNKNOWN} nothing has to be done: the broker will ask
   * @throws IllegalStateException if it was rolled back here, or can only be
   */
  public void commit() {
    requireWhole();
    Futures.await(decide(Outcome.COMMIT, true), () -> what(Outcome.COMMIT));
  }

  /**
   * As {@link #commit}, without waiting: once the application's own transaction has committed, its
   * user need not wait for a broker that is away. A failure is logged too.
   *
   * @return fails with a {@link ClientException} as the cause
   */
  public Future<?> commitAsync() {
    requireWhole();
    return inBackground(decide(Outcome.COMMIT, false));
  }

  /**
   * Drops all messages. May be repeated.
   *
   * @throws ClientException as {@link #commit} does
   * @throws IllegalStateException if it was committed here
   */
  public void rollback() {
    Futures.await(decide(Outcome.ROLLBACK, true), () -> what(Outcome.ROLLBACK));
  }

  /** As {@link #rollback}, in the way of {@link #commitAsync}. */
  public Future<?> rollbackAsync() {
    return inBackground(decide(Outcome.ROLLBACK, false));
  }

  private Future<?> inBackground(CompletableFuture<?> decision) {
    of.sender().deciding(this, decision);
    Futures.then(
        decision,
        (answer, why) -> {
          if (why != null && why.kind() == ClientException.Kind.CONFLICT) {
            log.error("Somebody had decided transaction {} otherwise: {}", key, why.getMessage());
          } else if (why != null) {
            log.warn("{}; the broker will ask", why.getMessage());
          }
        });
    return decision.copy();
  }

  private void requireWhole() {
    if (failure != null) {
      throw new IllegalStateException("transaction " + key + " can only be rolled back", failure);
    }
  }

  private CompletableFuture<?> decide(Outcome outcome, boolean mayBlock) {
    if (decided != Outcome.UNKNOWN && decided != outcome) {
      throw new IllegalStateException("transaction " + key + " was decided as " + decided);
    }
    decided = outcome;
    Link holder = broker;
    if (holder == null || added == 0 || mayBeForeign()) {
      return Futures.DONE;
    }
    long deadline = of.deadline();
    if (id != null) {
      return of.ask(holder, decision(id, outcome), what(outcome), deadline, mayBlock);
    }
    // No message was answered, and one may still arrive.
    Request opening =
        new Request(Codes.OPEN_TRANSACTION)
            .with("producerGroup", of.group())
            .with("transactionKey", key);
    return of.ask(holder, opening, what(outcome), deadline, mayBlock)
        .thenCompose(opened ->
            of.ask(
                holder,
                decision(opened.field("transactionId"), outcome),
                what(outcome),
                deadline,
                false));
  }

  private Request decision(String transactionId, Outcome outcome) {
    Request decision =
        new Request(Codes.DECIDE_TRANSACTION)
            .with("producerGroup", of.group())
            .with("transactionId", transactionId)
            .with("decision", outcome.name());
    return outcome == Outcome.COMMIT ? decision.with("messages", "0-" + (added - 1)) : decision;
  }

  private String what(Outcome outcome) {
    return (outcome == Outcome.COMMIT ? "committing" : "rolling back") + " transaction " + key;
  }

  /** The key may be that of somebody else's transaction. If it is not, the broker will ask. */
  private boolean mayBeForeign() {
    return id == null && failure != null && failure.kind() != ClientException.Kind.OUTCOME_UNKNOWN;
  }
}
