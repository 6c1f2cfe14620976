package io.escrowmq.light;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.LeaseReceipt;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.StoredMessage;
import io.escrowmq.light.internal.SubscriptionFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pops messages from one broker, one request at a time and without a dedicated thread. The fetcher
 * waits for messages with notification requests, which are long polls that lease nothing, so a
 * client that crashes while waiting has no messages leased.
 */
final class PopFetcher {

  private static final Logger log = LoggerFactory.getLogger(PopFetcher.class);

  private static final long FAILURE_BACKOFF_MS = 1_000;

  /**
   * The backoff when the broker has announced messages, but another client has popped them first.
   */
  private static final long EMPTY_POP_BACKOFF_MS = 20;

  /** Apache RocketMQ rejects a larger pop with an error that states this limit. */
  private static final int APACHE_MAX_BATCH_SIZE = 32;

  private final ClientContext clientContext;
  private final Listening listening;
  private final SubscriptionFilter subscriptionFilter;
  private final ListenerPool listenerPool;
  private final AckBatcher ackBatcher;
  private final AtomicBoolean idle = new AtomicBoolean(true);
  private int maxBatchSize = Listening.MAX_POP_BATCH_SIZE;
  private long nextHeartbeatNanos;
  private boolean notified;
  private volatile boolean listed = true;
  private volatile @Nullable ClientException lastFailure;

  PopFetcher(
      ClientContext clientContext,
      SubscriptionFilter subscriptionFilter,
      ListenerPool listenerPool,
      ServerChannel serverChannel) {
    this.clientContext = clientContext;
    this.listening = listenerPool.listening();
    this.subscriptionFilter = subscriptionFilter;
    this.listenerPool = listenerPool;
    this.nextHeartbeatNanos = clientContext.clock().nanos();
    this.ackBatcher =
        new AckBatcher(
            clientContext,
            listening,
            subscriptionFilter.topic(),
            serverChannel,
            listenerPool.unsettled(),
            listenerPool.gate());
  }

  /** Sets whether the topic's route lists this broker. */
  void listed(boolean inRoute) {
    listed = inRoute;
    resume();
  }

  /** Resumes fetching if the fetcher is idle and messages are needed. Does not block. */
  void resume() {
    if (idle.get()
        && shouldFetch()
        && listenerPool.demand() > 0
        && idle.compareAndSet(true, false)) {
      next();
    }
  }

  /** Returns the failure of the last request, if any. */
  Optional<ClientException> lastFailure() {
    return Optional.ofNullable(listed ? lastFailure : null);
  }

  private boolean shouldFetch() {
    return listed && !listenerPool.isClosing() && !clientContext.transport().isClosed();
  }

  private void next() {
    int wanted = listenerPool.demand();
    if (wanted == 0 || !shouldFetch()) {
      idle.set(true);
      resume(); // capacity may have become available in the meantime
    } else if (clientContext.clock().nanos() - nextHeartbeatNanos >= 0) {
      // The heartbeat makes the client visible to operators as a group member, and returns the
      // group's settings.
      send(
          listening.consumerGroupSpec().heartbeat(clientContext.clientId()),
          Set.of(),
          response -> {
            listenerPool.onHeartbeat(response);
            nextHeartbeatNanos =
                clientContext.clock().nanos() + BrokerRegistry.HEARTBEAT_INTERVAL_NANOS;
            next();
          });
    } else {
      pop(Math.min(wanted, maxBatchSize));
    }
  }

  private OutboundRequest withOrderFields(OutboundRequest request) {
    // With the attempt id, a retried ordered pop whose response was lost returns the same messages.
    return listenerPool.listening().isOrdered()
        ? request.with("order", true).with("attemptId", clientContext.idGenerator().next())
        : request.with("order", false);
  }

  /**
   * Sends a pop request. The request counts as an unsettled message until its response arrives, so
   * that closing the subscription also waits for the messages in that response.
   */
  private void pop(int count) {
    OutboundRequest request =
        withOrderFields(
            listening
                .consumerGroupSpec()
                .pop(
                    subscriptionFilter,
                    count,
                    listening.leaseTime().toMillis(),
                    clientContext.clock().nowMs()));
    listenerPool.unsettled().incrementAndGet();
    CompletableFuture<Boolean> more =
        begin(request, ProtocolCodes.NOTHING_POPPED).thenApply(this::handleResponse);
    ClientFutures.whenComplete(
        more,
        (hasMore, failure) -> {
          listenerPool.unsettled().decrementAndGet();
          if (failure != null) {
            onFailure(failure);
          } else if (Boolean.TRUE.equals(hasMore)) {
            next();
          } else if (notified) {
            clientContext.transport().runLater(EMPTY_POP_BACKOFF_MS, this::awaitNotification);
          } else {
            awaitNotification();
          }
        });
  }

  /**
   * Passes the popped messages to the listener pool. Returns true if the broker has more messages.
   */
  private boolean handleResponse(InboundFrame response) {
    if (lastFailure != null) {
      lastFailure = null;
      log.info("{} resumed receiving from {}", listening, ackBatcher.channel());
    }
    List<StoredMessage> messages =
        response.code() == ProtocolCodes.SUCCESS ? StoredMessage.allOf(response.body()) : List.of();
    if (messages.isEmpty()) {
      return false;
    }
    List<LeaseReceipt> receipts =
        LeaseReceipt.allOf(response, messages, clientContext.clock().nanos());
    List<InFlightMessage> leases = new ArrayList<>(messages.size());
    for (int i = 0; i < messages.size(); i++) {
      if (subscriptionFilter.accepts(messages.get(i))) {
        leases.add(new LeasedMessage(messages.get(i), receipts.get(i), ackBatcher));
      } else {
        listenerPool.unsettled().incrementAndGet();
        ackBatcher.acknowledge(receipts.get(i));
      }
    }
    if (!leases.isEmpty()) {
      listenerPool.accept(leases, response.body().remaining());
    }
    notified = false;
    return !response.field("restNum").equals("0");
  }

  private void awaitNotification() {
    notified = true;
    send(
        withOrderFields(
            listening
                .consumerGroupSpec()
                .notification(
                    subscriptionFilter,
                    ConsumerGroupSpec.LONG_POLL_MS,
                    clientContext.clock().nowMs())),
        ProtocolCodes.NOTHING_POPPED,
        response -> next());
  }

  private CompletableFuture<InboundFrame> begin(
      OutboundRequest request, Set<Integer> acceptedCodes) {
    // The request is safe to retry. If a pop's response is lost, the broker redelivers its messages
    // when their leases expire.
    RetryingRequest.FixedOperation fixedOperation =
        new RetryingRequest.FixedOperation(
            ackBatcher.channel(),
            request,
            "fetching messages for " + listening,
            acceptedCodes,
            this::shouldFetch,
            true);
    return clientContext.sendLongPoll(fixedOperation);
  }

  private void send(
      OutboundRequest request, Set<Integer> acceptedCodes, Consumer<InboundFrame> then) {
    ClientFutures.whenComplete(
        begin(request, acceptedCodes),
        (response, failure) -> {
          if (failure == null) {
            then.accept(Objects.requireNonNull(response));
          } else {
            onFailure(failure);
          }
        });
  }

  private void onFailure(ClientException failure) {
    if (maxBatchSize > APACHE_MAX_BATCH_SIZE
        && ("" + failure.getMessage()).contains("greater than 32")) {
      maxBatchSize = APACHE_MAX_BATCH_SIZE;
      next();
      return;
    }
    if (lastFailure == null && shouldFetch()) {
      log.warn("{}; retrying every second", failure.getMessage());
    }
    lastFailure = failure;
    nextHeartbeatNanos = clientContext.clock().nanos();
    clientContext.transport().runLater(FAILURE_BACKOFF_MS, this::next);
  }

  /** Leaves the group. Does not wait for an unavailable broker. */
  CompletableFuture<InboundFrame> leave() {
    return clientContext.sendIfConnected(
        ackBatcher.channel(), listening.consumerGroupSpec().unregister(clientContext.clientId()));
  }
}
