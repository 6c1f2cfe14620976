package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.Request;
import io.escrowmq.light.internal.StoredMessage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends request messages and passes their replies to the waiting threads. Thread-safe.
 */
final class Replies {

  /**
   * Bounds the wait for unresponsive brokers. A reply sent through such a broker would be lost anyway.
   */
  private static final long MEETING_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Map<String, CompletableFuture<Received>> waiting = new ConcurrentHashMap<>();
  private volatile boolean met;

  /**
   * Implements {@link EscrowClient#request}.
   */
  Received request(Session session, Sender sender, Outgoing question, Duration patience) {
    long deadline = session.clock().nanos() + patience.toNanos();
    String correlation = session.ids().next();
    CompletableFuture<Received> reply = new CompletableFuture<>();
    waiting.put(correlation, reply);
    try {
      meetBrokers(session, () -> session.routes().forSending(question.topic(), deadline), deadline);
      Outgoing asking =
          question
              .with(Properties.CORRELATION, correlation)
              .with(Properties.REPLY_TO, session.clientId())
              .with(Properties.PATIENCE, Long.toString(patience.toMillis()));
      CompletableFuture<Sent> stored = sender.send(asking, deadline);
      Futures.then(
          stored,
          (sent, failure) -> {
            if (failure != null) {
              reply.completeExceptionally(failure);
            }
          });
      return await(reply, deadline - session.clock().nanos(), stored, question);
    } finally {
      waiting.remove(correlation);
    }
  }

  /**
   * Sends a reply and waits for a reply to that reply.
   * @param reply builds the reply from the correlation id that the confirming reply must carry
   * @return false if no confirming reply arrived in time
   */
  boolean exchange(Received question, Function<String, Outgoing> reply, Duration patience) {
    Session session = question.origin().session();
    long deadline = session.clock().nanos() + patience.toNanos();
    String correlation = session.ids().next();
    CompletableFuture<Received> confirmation = new CompletableFuture<>();
    waiting.put(correlation, confirmation);
    try {
      meetBrokers(session, () -> session.routes().of(question.topic()), deadline);
      return send(question, reply.apply(correlation))
          && Futures.endsInTime(confirmation, deadline - session.clock().nanos())
          && !confirmation.isCancelled();
    } finally {
      waiting.remove(correlation);
    }
  }

  private static Received await(
      CompletableFuture<Received> reply,
      long timeoutNanos,
      CompletableFuture<Sent> stored,
      Outgoing question) {
    if (Futures.endsInTime(reply, timeoutNanos) && !reply.isCancelled()) {
      return Futures.await(reply, question::toString);
    }
    String why =
        reply.isCancelled()
            ? "the client was closed"
            : Thread.currentThread().isInterrupted()
                ? "the thread was interrupted"
                : "the timeout expired";
    throw stored.isDone() && !stored.isCompletedExceptionally()
        ? new ClientException(
            ClientException.Kind.NO_REPLY, question + " is stored, and had no reply before " + why)
        : new ClientException(
            ClientException.Kind.OUTCOME_UNKNOWN,
            question + " was not known to be stored when " + why + "; check that a server runs");
  }

  /**
   * Official clients may reply through any broker, so every broker has to know this client.
   */
  private void meetBrokers(Session session, Supplier<CompletableFuture<Route>> any, long deadline) {
    if (met) {
      return;
    }
    Routes routes = session.routes();
    CompletableFuture<Route> all =
        any.get()
            .thenCompose(route -> {
              routes.brokers().keepAll(route.cluster() + Codes.REPLY_TOPIC);
              return routes.of(route.cluster() + Codes.REPLY_TOPIC);
            });
    if (Futures.endsInTime(all, deadline - session.clock().nanos())
        && !all.isCompletedExceptionally()) {
      CompletableFuture<?>[] greetings =
          all.join().senders().stream()
              .map(broker -> session.ask(broker, routes.brokers().greeting(), "greeting"))
              .toArray(CompletableFuture<?>[]::new);
      long leftNanos = deadline - session.clock().nanos();
      Futures.endsInTime(
          CompletableFuture.allOf(greetings), Math.min(MEETING_NANOS, leftNanos / 2));
      met = true;
    }
  }

  /**
   * Handles a reply pushed by a broker. Does not block.
   */
  void arrived(Received.Origin origin, Frame reply) {
    String properties = reply.field("properties");
    CompletableFuture<Received> asker =
        Properties.find(properties, Properties.CORRELATION).map(waiting::get).orElse(null);
    if (asker != null) {
      StoredMessage message =
          StoredMessage.unstored(
              reply.field("topic"),
              reply.body(),
              properties,
              (int) reply.number("sysFlag"),
              reply.number("bornTimestamp"));
      asker.complete(new Received(message, message.topic(), 1, origin));
    }
  }

  /**
   * Builds a reply with the properties that route it to the requesting thread.
   */
  static Outgoing replyTo(Received question, byte[] body) {
    Outgoing reply =
        Outgoing.to(question.property(Properties.CLUSTER).orElse("") + Codes.REPLY_TOPIC, body)
            .with(Properties.TYPE, "reply");
    for (String name : List.of(Properties.CORRELATION, Properties.REPLY_TO, Properties.PATIENCE)) {
      reply = reply.with(name, question.property(name).orElse(""));
    }
    return reply;
  }

  /**
   * Implements {@link Received#reply}. The reply goes through the broker that delivered the request, because that broker knows the requester.
   */
  static boolean send(Received question, Outgoing reply) {
    Session session = question.origin().session();
    Request request =
        reply.into(
            new Request(Codes.SEND_REPLY),
            session.producerGroup(),
            0,
            session.clock().nowMs(),
            session.ids().next());
    String what = "replying to message " + question.id();
    // Apache RocketMQ responds with code 1 if the requester is gone.
    Set<Integer> gone = Set.of(Codes.NOT_ONLINE, Codes.SYSTEM_ERROR);
    Exchange.Ask ask =
        new Exchange.Ask(question.origin().broker(), request, what, gone, () -> true);
    return Futures.await(Exchange.begin(session.transport(), ask), () -> what).code()
        == Codes.SUCCESS;
  }

  void close() {
    waiting.values().forEach(asker -> asker.cancel(false));
  }
}
