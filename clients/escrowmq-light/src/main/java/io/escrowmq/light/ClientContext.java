package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.MessageIdGenerator;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.receiving.ProgressReporter;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The state shared by the components of one client.
 *
 * @param clientId the id by which brokers know the client
 * @param producerGroup the producer group of the client's messages
 * @param rebalancers the rebalancers by consumer group
 * @param aloneCalls the one permit for a call of a message that is suspected of crashing the
 *     process
 */
record ClientContext(
    ClientTransport transport,
    TopicRouteCache topicRouteCache,
    MessageIdGenerator idGenerator,
    String clientId,
    String producerGroup,
    Map<String, QueueRebalancer> rebalancers,
    ReplyCorrelator replyCorrelator,
    Semaphore aloneCalls) {

  ClientClock clock() {
    return transport.clock();
  }

  BrokerRegistry brokerRegistry() {
    return topicRouteCache.brokerRegistry();
  }

  /** Sends a request with retries. Does not block. */
  CompletableFuture<InboundFrame> send(
      ServerChannel broker, OutboundRequest request, String description) {
    return send(broker, request, description, Set.of());
  }

  /** Sends a request with retries, and also treats {@code acceptedCodes} as success. */
  CompletableFuture<InboundFrame> send(
      ServerChannel broker,
      OutboundRequest request,
      String description,
      Set<Integer> acceptedCodes) {
    return RetryingRequest.begin(
        transport,
        new RetryingRequest.FixedOperation(
            broker, request, description, acceptedCodes, () -> true));
  }

  /**
   * Sends a heartbeat, which connects to the broker and registers this client's producer groups.
   */
  CompletableFuture<InboundFrame> sendHeartbeat(ServerChannel broker) {
    return send(broker, brokerRegistry().handshakeRequest(), "sending a heartbeat");
  }

  /**
   * Sends a long poll, with the deadline extended by the time for which the broker may suspend the
   * request.
   */
  CompletableFuture<InboundFrame> sendLongPoll(RetryingRequest.FixedOperation fixedOperation) {
    return RetryingRequest.begin(
        transport,
        fixedOperation,
        transport.deadline() + TimeUnit.MILLISECONDS.toNanos(ConsumerGroupSpec.LONG_POLL_MS),
        false);
  }

  /**
   * Sends a request that is retried only briefly. Used for periodic requests, such as heartbeats
   * and lock renewals, where long retries would delay other work.
   */
  CompletableFuture<InboundFrame> sendWithShortTimeout(
      RetryingRequest.FixedOperation fixedOperation) {
    return RetryingRequest.begin(
        transport,
        fixedOperation,
        clock().nanos() + TimeUnit.MILLISECONDS.toNanos(2 * OutboundRequest.DEFAULT_TIMEOUT_MS),
        false);
  }

  /** Sends a best-effort request, which is abandoned if the broker is not connected. */
  CompletableFuture<InboundFrame> sendIfConnected(ServerChannel broker, OutboundRequest request) {
    return sendWithShortTimeout(
        new RetryingRequest.FixedOperation(
            broker,
            request,
            "notifying the broker",
            Set.of(),
            () -> broker.readyConnection() != null));
  }

  /** See {@link ProgressReporter.Channel#send}. */
  CompletableFuture<InboundFrame> sendReport(
      ServerChannel broker, OutboundRequest request, boolean onlyIfConnected) {
    return sendWithShortTimeout(
        new RetryingRequest.FixedOperation(
            broker,
            request,
            "reporting the progress of a subscription",
            Set.of(ProtocolCodes.NOT_SUPPORTED),
            () -> !onlyIfConnected || broker.readyConnection() != null));
  }

  /** Runs a non-blocking task after a delay, unless the client is closed by then. */
  void schedule(long delayMs, Runnable task) {
    transport.runLater(
        delayMs,
        () -> {
          if (!transport.isClosed()) {
            task.run();
          }
        });
  }
}
