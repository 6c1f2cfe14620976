package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Messages that become visible together or not at all. One broker holds all of them: that of the
 * first one. Used by one thread at a time.
 *
 * <p>The order that keeps the promise: {@link #send} everything, commit the application's own
 * transaction, then {@link #commit}. If the process dies in between, the broker asks the {@link
 * CheckBack} of any client in the producer group.
 */
public final class Transaction {

  private final Session session;
  private final String key;
  private @Nullable Link broker;
  private @Nullable String id;
  private int added;
  private @Nullable ClientException failure;
  private Outcome decided = Outcome.UNKNOWN;

  Transaction(Session session, String key) {
    this.session = session;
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
    List<Route.Place> places = new ArrayList<>();
    messages.forEach(message -> places.add(placeOf(message, what)));
    List<CompletableFuture<Frame>> answers = new ArrayList<>();
    for (int i = 0; i < messages.size(); i++) {
      Request request = new Request(Codes.ADD_TO_TRANSACTION).with("sequence", added++);
      request =
          id == null ? request.with("transactionKey", key) : request.with("transactionId", id);
      Route.Place place = places.get(i);
      long nowMs = System.currentTimeMillis();
      request =
          messages
              .get(i)
              .into(request, session.producerGroup(), place.queue(), nowMs, session.ids().next());
      answers.add(session.ask(place.broker(), request, what));
    }
    for (CompletableFuture<Frame> answer : answers) {
      id = Futures.await(answer, () -> what).field("transactionId");
    }
  }

  /** The same key comes to the same broker after a crash, and finds its transaction. */
  private Route.Place placeOf(Outgoing message, String what) {
    Route route =
        Futures.await(
            session.routes().forSending(message.topic(), session.transport().deadline()),
            () -> what);
    Optional<Route.Place> ordered = message.find(Properties.ORDERING_KEY).map(route::placeOf);
    Link holder =
        broker != null
            ? broker
            : ordered.map(Route.Place::broker).orElseGet(() -> route.brokerOf(key));
    broker = holder;
    Route.Place place = ordered.orElse(new Route.Place(holder, Route.ANY_QUEUE));
    boolean createsIt = !route.exists() && ordered.isEmpty();
    if (!place.broker().equals(holder) || !(createsIt || route.senders().contains(holder))) {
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
    decide(Outcome.COMMIT);
  }

  /**
   * Drops all messages. May be repeated.
   *
   * @throws ClientException as {@link #commit} does
   * @throws IllegalStateException if it was committed here
   */
  public void rollback() {
    decide(Outcome.ROLLBACK);
  }

  private void requireWhole() {
    if (failure != null) {
      throw new IllegalStateException("transaction " + key + " can only be rolled back", failure);
    }
  }

  private void decide(Outcome outcome) {
    if (decided != Outcome.UNKNOWN && decided != outcome) {
      throw new IllegalStateException("transaction " + key + " was decided as " + decided);
    }
    decided = outcome;
    Link holder = broker;
    if (holder == null || added == 0 || mayBeForeign()) {
      return;
    }
    String what =
        (outcome == Outcome.COMMIT ? "committing" : "rolling back") + " transaction " + key;
    if (id == null) { // no message was answered, and one may still arrive
      id = ask(holder, new Request(Codes.OPEN_TRANSACTION).with("transactionKey", key), what);
    }
    Request decision =
        new Request(Codes.DECIDE_TRANSACTION)
            .with("transactionId", id)
            .with("decision", outcome.name());
    ask(
        holder,
        outcome == Outcome.COMMIT ? decision.with("messages", "0-" + (added - 1)) : decision,
        what);
  }

  /** The key may be that of somebody else's transaction. If it is not, the broker will ask. */
  private boolean mayBeForeign() {
    return id == null && failure != null && failure.kind() != ClientException.Kind.OUTCOME_UNKNOWN;
  }

  /** Returns the id of the transaction, if the answer has it. */
  private String ask(Link holder, Request request, String what) {
    Request own = request.with("producerGroup", session.producerGroup());
    return Futures.await(session.ask(holder, own, what), () -> what).field("transactionId");
  }
}
