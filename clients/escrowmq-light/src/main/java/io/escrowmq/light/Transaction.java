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
 * A set of messages that become visible atomically. All messages are held by one broker, which the first message determines. For use by one thread at a time. <p>The guarantee depends on this order: {@link #send} all messages, commit the application's local transaction, then {@link #commit}. If the process crashes in between, the broker calls the {@link CheckBack} of any client in the producer group.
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

  /**
   * Returns the key passed to {@link EscrowClient#begin}.
   */
  public String key() {
    return key;
  }

  /** Adds one message, as {@link #sendAll} does. */
  public void send(Outgoing message) {
    sendAll(List.of(message));
  }

  /**
   * Adds messages in one round trip, up to 1,024 per transaction. When this method returns, the messages are held durably and are invisible until the decision. Messages of one queue appear in the order in which they were added.
   * @throws ClientException if any message is not known to be held; the transaction can then only be rolled back
   * @throws IllegalArgumentException if a message has an idempotency key; the transaction's key serves that purpose
   * @throws IllegalStateException if the transaction is decided or can only be rolled back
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
      // A single message is fastest on this thread; several messages are batched by a writer
      // thread.
      answers.add(of.ask(place.broker(), request, what, deadline, messages.size() == 1));
    }
    // Wait for all responses first: if one message is rejected, a rollback still has to find the
    // others.
    Futures.await(Futures.allEnded(answers), () -> what);
    answers.stream()
        .filter(it -> !it.isCompletedExceptionally())
        .findFirst()
        .ifPresent(held -> id = held.join().field("transactionId"));
    answers.forEach(answer -> Futures.await(answer, () -> what));
  }

  /**
   * Chooses a message's queue. The same transaction key maps to the same broker, so the transaction is found again after a crash.
   */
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
   * Makes all messages visible atomically. May be repeated.
   * @throws ClientException {@code CONFLICT} if the transaction was already rolled back elsewhere. {@code UNAVAILABLE} and {@code OUTCOME_UNKNOWN} need no action, because the broker will check back
   * @throws IllegalStateException if the transaction was rolled back through this object, or can only be rolled back
   */
  public void commit() {
    requireWhole();
    Futures.await(decide(Outcome.COMMIT, true), () -> what(Outcome.COMMIT));
  }

  /**
   * Like {@link #commit}, but does not wait: once the local transaction has committed, the application's user need not wait for an unavailable broker. A failure is also logged.
   * @return a future that fails with a {@link ClientException} as the cause
   */
  public Future<?> commitAsync() {
    requireWhole();
    return inBackground(decide(Outcome.COMMIT, false));
  }

  /**
   * Discards all messages. May be repeated.
   * @throws ClientException as for {@link #commit}
   * @throws IllegalStateException if the transaction was committed through this object
   */
  public void rollback() {
    Futures.await(decide(Outcome.ROLLBACK, true), () -> what(Outcome.ROLLBACK));
  }

  /**
   * Like {@link #rollback}, but does not wait; see {@link #commitAsync}.
   */
  public Future<?> rollbackAsync() {
    return inBackground(decide(Outcome.ROLLBACK, false));
  }

  private Future<?> inBackground(CompletableFuture<?> decision) {
    of.sender().deciding(this, decision);
    Futures.then(
        decision,
        (answer, why) -> {
          if (why != null && why.kind() == ClientException.Kind.CONFLICT) {
            log.error("Transaction {} already has the opposite decision: {}", key, why.getMessage());
          } else if (why != null) {
            log.warn("{}; the broker will check back", why.getMessage());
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
    // No message was acknowledged, but one may still reach the broker.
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

  /**
   * Whether the key may belong to another caller's transaction. If the transaction is this caller's after all, the broker will check back.
   */
  private boolean mayBeForeign() {
    return id == null && failure != null && failure.kind() != ClientException.Kind.OUTCOME_UNKNOWN;
  }
}
