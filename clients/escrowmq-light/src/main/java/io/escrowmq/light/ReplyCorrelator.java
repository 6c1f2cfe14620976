package io.escrowmq.light;

import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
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

/** Sends request messages and passes their replies to the waiting threads. Thread-safe. */
final class ReplyCorrelator {

  /**
   * How long a request waits for this client's registration with the brokers. A longer wait would
   * not help, because a reply through an unresponsive broker is lost anyway.
   */
  private static final long REGISTRATION_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Map<String, CompletableFuture<Received>> waiting = new ConcurrentHashMap<>();
  private volatile boolean registered;

  /** Implements {@link EscrowClient#request}. */
  Received request(
      ClientContext clientContext,
      MessageDispatcher messageDispatcher,
      Outgoing requestMessage,
      Duration timeout) {
    long deadline = clientContext.clock().nanos() + timeout.toNanos();
    String correlation = clientContext.idGenerator().next();
    CompletableFuture<Received> reply = new CompletableFuture<>();
    waiting.put(correlation, reply);
    try {
      registerWithBrokers(
          clientContext,
          () -> clientContext.topicRouteCache().forSending(requestMessage.topic(), deadline),
          deadline);
      Outgoing correlated =
          requestMessage
              .with(PropertyCodec.CORRELATION, correlation)
              .with(PropertyCodec.REPLY_TO, clientContext.clientId())
              .with(PropertyCodec.REPLY_TIMEOUT, Long.toString(timeout.toMillis()));
      CompletableFuture<Sent> stored = messageDispatcher.send(correlated, deadline);
      ClientFutures.whenComplete(
          stored,
          (sent, failure) -> {
            if (failure != null) {
              reply.completeExceptionally(failure);
            }
          });
      return await(reply, deadline - clientContext.clock().nanos(), stored, requestMessage);
    } finally {
      waiting.remove(correlation);
    }
  }

  /**
   * Replies to a request, and waits until the requester confirms with a reply of its own.
   *
   * @param reply builds the reply from the correlation id that the confirming reply must carry
   * @return false if no confirming reply arrived in time
   */
  boolean exchange(Received requestMessage, Function<String, Outgoing> reply, Duration timeout) {
    ClientContext clientContext = requestMessage.origin().clientContext();
    long deadline = clientContext.clock().nanos() + timeout.toNanos();
    String correlation = clientContext.idGenerator().next();
    CompletableFuture<Received> confirmation = new CompletableFuture<>();
    waiting.put(correlation, confirmation);
    try {
      registerWithBrokers(
          clientContext,
          () -> clientContext.topicRouteCache().of(requestMessage.topic()),
          deadline);
      return send(requestMessage, reply.apply(correlation))
          && ClientFutures.awaitCompletion(confirmation, deadline - clientContext.clock().nanos())
          && !confirmation.isCancelled();
    } finally {
      waiting.remove(correlation);
    }
  }

  private static Received await(
      CompletableFuture<Received> reply,
      long timeoutNanos,
      CompletableFuture<Sent> stored,
      Outgoing requestMessage) {
    if (ClientFutures.awaitCompletion(reply, timeoutNanos) && !reply.isCancelled()) {
      return ClientFutures.await(reply, requestMessage::toString);
    }
    String reason =
        reply.isCancelled()
            ? "the client was closed"
            : Thread.currentThread().isInterrupted()
                ? "the thread was interrupted"
                : "the timeout expired";
    throw stored.isDone() && !stored.isCompletedExceptionally()
        ? new ClientException(
            ClientException.Kind.NO_REPLY,
            requestMessage + " was stored, but no reply arrived before " + reason)
        : new ClientException(
            ClientException.Kind.OUTCOME_UNKNOWN,
            requestMessage
                + " had not been acknowledged when "
                + reason
                + "; check that a server is running");
  }

  /**
   * Registers this client with every broker, because official clients may reply through any broker.
   */
  private void registerWithBrokers(
      ClientContext clientContext, Supplier<CompletableFuture<PublishedRoute>> any, long deadline) {
    if (registered) {
      return;
    }
    TopicRouteCache topicRouteCache = clientContext.topicRouteCache();
    CompletableFuture<PublishedRoute> all =
        any.get()
            .thenCompose(route -> {
              String replyTopic = route.cluster() + ProtocolCodes.REPLY_TOPIC;
              clientContext.brokerRegistry().keepAllConnected(replyTopic);
              return topicRouteCache.of(replyTopic);
            });
    if (ClientFutures.awaitCompletion(all, deadline - clientContext.clock().nanos())
        && !all.isCompletedExceptionally()) {
      CompletableFuture<?>[] handshakes =
          all.join().writableBrokers().stream()
              .map(clientContext::sendHeartbeat)
              .toArray(CompletableFuture<?>[]::new);
      long leftNanos = deadline - clientContext.clock().nanos();
      ClientFutures.awaitCompletion(
          CompletableFuture.allOf(handshakes), Math.min(REGISTRATION_TIMEOUT_NANOS, leftNanos / 2));
      registered = true;
    }
  }

  /** Handles a reply pushed by a broker. Does not block. */
  void onReply(Received.Origin origin, InboundFrame reply) {
    String properties = reply.field("properties");
    CompletableFuture<Received> pendingReply =
        PropertyCodec.find(properties, PropertyCodec.CORRELATION).map(waiting::get).orElse(null);
    if (pendingReply != null) {
      StoredMessage message =
          StoredMessage.unstored(
              reply.field("topic"),
              reply.body(),
              properties,
              (int) reply.number("sysFlag"),
              reply.number("bornTimestamp"));
      pendingReply.complete(new Received(message, message.topic(), 1, origin));
    }
  }

  /** Builds a reply with the properties that route it to the requesting thread. */
  static Outgoing replyTo(Received requestMessage, byte[] body) {
    Outgoing reply =
        Outgoing.to(
                requestMessage.property(PropertyCodec.CLUSTER).orElse("")
                    + ProtocolCodes.REPLY_TOPIC,
                body)
            .with(PropertyCodec.TYPE, "reply");
    for (String name :
        List.of(PropertyCodec.CORRELATION, PropertyCodec.REPLY_TO, PropertyCodec.REPLY_TIMEOUT)) {
      reply = reply.with(name, requestMessage.property(name).orElse(""));
    }
    return reply;
  }

  /**
   * Implements {@link Received#reply}. The reply goes through the broker that delivered the
   * request, because that broker knows the requester.
   */
  static boolean send(Received requestMessage, Outgoing reply) {
    ClientContext clientContext = requestMessage.origin().clientContext();
    OutboundRequest request =
        reply.toRequest(
            new OutboundRequest(ProtocolCodes.SEND_REPLY),
            clientContext.producerGroup(),
            0,
            clientContext.clock().nowMs(),
            clientContext.idGenerator().next());
    String description = "replying to message " + requestMessage.id();
    // If the requester is gone, Apache RocketMQ responds with SYSTEM_ERROR, not NOT_ONLINE.
    Set<Integer> gone = Set.of(ProtocolCodes.NOT_ONLINE, ProtocolCodes.SYSTEM_ERROR);
    CompletableFuture<InboundFrame> response =
        clientContext.send(requestMessage.origin().broker(), request, description, gone);
    return ClientFutures.await(response, () -> description).code() == ProtocolCodes.SUCCESS;
  }

  void close() {
    waiting.values().forEach(pendingReply -> pendingReply.cancel(false));
  }
}
