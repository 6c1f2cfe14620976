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
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Sends requests, and hands their replies to the threads that wait. Thread-safe. */
final class Replies {

  /** For brokers that do not answer; a reply that goes by way of one of them is lost anyway. */
  private static final long MEETING_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Map<String, CompletableFuture<Frame>> waiting = new ConcurrentHashMap<>();
  private volatile boolean met;

  /** As {@link EscrowClient#request}. */
  byte[] request(Session session, Sender sender, Outgoing question, Duration patience) {
    long deadline = System.nanoTime() + patience.toNanos();
    String correlation = session.ids().next();
    CompletableFuture<Frame> reply = new CompletableFuture<>();
    waiting.put(correlation, reply);
    try {
      meetBrokers(session, question.topic(), deadline);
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
      return bodyOf(await(reply, deadline, stored, question));
    } finally {
      waiting.remove(correlation);
    }
  }

  private static Frame await(
      CompletableFuture<Frame> reply,
      long deadline,
      CompletableFuture<Sent> stored,
      Outgoing question) {
    if (endsInTime(reply, deadline) && !reply.isCancelled()) {
      return Futures.await(reply, question::toString);
    }
    String why =
        reply.isCancelled()
            ? "the client was closed"
            : Thread.currentThread().isInterrupted()
                ? "the thread was interrupted"
                : "its time was up";
    throw stored.isDone() && !stored.isCompletedExceptionally()
        ? new ClientException(
            ClientException.Kind.NO_REPLY, question + " is stored, and had no reply before " + why)
        : new ClientException(
            ClientException.Kind.OUTCOME_UNKNOWN,
            question + " was not known to be stored when " + why + "; check that a server runs");
  }

  private static boolean endsInTime(CompletableFuture<?> future, long deadlineNanos) {
    try {
      future.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException | CancellationException failed) {
      return true;
    } catch (TimeoutException late) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static byte[] bodyOf(Frame reply) {
    return StoredMessage.unpack(reply.body(), (int) reply.number("sysFlag"));
  }

  /** Official clients reply by way of any broker, and that one has to know this client. */
  private void meetBrokers(Session session, String topic, long deadline) {
    if (met) {
      return;
    }
    Routes routes = session.routes();
    CompletableFuture<Route> all =
        routes
            .forSending(topic, deadline)
            .thenCompose(route -> {
              routes.brokers().keepAll(route.cluster() + Codes.REPLY_TOPIC);
              return routes.of(route.cluster() + Codes.REPLY_TOPIC);
            });
    if (endsInTime(all, deadline) && !all.isCompletedExceptionally()) {
      CompletableFuture<?>[] greetings =
          all.join().senders().stream()
              .map(broker -> session.ask(broker, routes.brokers().greeting(), "greeting"))
              .toArray(CompletableFuture<?>[]::new);
      long now = System.nanoTime();
      endsInTime(
          CompletableFuture.allOf(greetings), now + Math.min(MEETING_NANOS, (deadline - now) / 2));
      met = true;
    }
  }

  /** A broker brings a reply. Does not block. */
  void arrived(Frame reply) {
    Properties.find(reply.field("properties"), Properties.CORRELATION)
        .map(waiting::get)
        .ifPresent(asker -> asker.complete(reply));
  }

  /**
   * As {@link Received#reply}; by way of the broker that had the request, which knows who asked.
   */
  static boolean reply(Session session, Link broker, Received question, byte[] body) {
    Outgoing reply =
        Outgoing.to(question.property(Properties.CLUSTER).orElse("") + Codes.REPLY_TOPIC, body)
            .with(Properties.TYPE, "reply");
    for (String name : List.of(Properties.CORRELATION, Properties.REPLY_TO, Properties.PATIENCE)) {
      reply = reply.with(name, question.property(name).orElse(""));
    }
    Request request =
        reply.into(
            new Request(Codes.SEND_REPLY),
            session.producerGroup(),
            0,
            System.currentTimeMillis(),
            session.ids().next());
    String what = "replying to message " + question.id();
    // Apache RocketMQ says with code 1 that nobody waits.
    Set<Integer> gone = Set.of(Codes.NOT_ONLINE, Codes.SYSTEM_ERROR);
    Exchange.Ask ask = new Exchange.Ask(broker, request, what, gone, () -> true);
    return Futures.await(Exchange.begin(session.transport(), ask), () -> what).code()
        == Codes.SUCCESS;
  }

  void close() {
    waiting.values().forEach(asker -> asker.cancel(false));
  }
}
