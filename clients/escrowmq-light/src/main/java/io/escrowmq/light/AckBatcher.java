package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.LeaseReceipt;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProgressGate;
import io.escrowmq.light.internal.ProtocolCodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends acknowledgements and lease changes for the messages that a subscription popped from one
 * broker. Acknowledgements that arrive while a request is in flight are batched into the next
 * request. Thread-safe and non-blocking.
 */
final class AckBatcher {

  private static final Logger log = LoggerFactory.getLogger(AckBatcher.class);

  private static final int MAX_BATCH_SIZE = 1_024;
  private static final long RETRY_BACKOFF_MS = 200;

  private final ClientContext clientContext;
  private final Listening listening;
  private final String topic;
  private final ServerChannel channel;
  private final AtomicInteger unsettled;
  private final ProgressGate gate;
  private final BooleanSupplier closing;
  private final Queue<LeaseReceipt> pendingAcks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean flushing = new AtomicBoolean();

  /**
   * Creates a batcher for one broker.
   *
   * @param unsettled counts the acknowledgements and returns that the broker has not answered
   */
  AckBatcher(
      ClientContext clientContext,
      Listening listening,
      String topic,
      ServerChannel channel,
      AtomicInteger unsettled,
      ProgressGate gate,
      BooleanSupplier closing) {
    this.clientContext = clientContext;
    this.listening = listening;
    this.topic = topic;
    this.channel = channel;
    this.unsettled = unsettled;
    this.gate = gate;
    this.closing = closing;
  }

  ClientClock clock() {
    return clientContext.clock();
  }

  ServerChannel channel() {
    return channel;
  }

  /**
   * Acknowledges a message, for which the caller has incremented the counter.
   *
   * @param awaited whether later messages may wait for the acknowledgement, and thus for a
   *     checkpoint
   */
  void acknowledge(LeaseReceipt receipt, boolean awaited) {
    if (gate.equals(ProgressGate.NONE)) {
      enqueue(receipt);
      return;
    }
    ClientFutures.whenComplete(
        awaited
            ? gate.promptCheckpoint(channel.name())
            : gate.nextCheckpoint(channel.name(), false),
        (covered, failure) -> {
          if (Boolean.TRUE.equals(covered)) {
            enqueue(receipt);
          } else {
            dropped();
          }
        });
  }

  private void enqueue(LeaseReceipt receipt) {
    pendingAcks.add(receipt);
    flushAcks();
  }

  private void flushAcks() {
    while (!flushing.get() && !pendingAcks.isEmpty() && flushing.compareAndSet(false, true)) {
      List<LeaseReceipt> batch = new ArrayList<>();
      while (batch.size() < MAX_BATCH_SIZE && !pendingAcks.isEmpty()) {
        batch.add(pendingAcks.remove());
      }
      if (batch.isEmpty()) {
        flushing.set(false);
      } else {
        send(batch);
      }
    }
  }

  private void send(List<LeaseReceipt> batch) {
    OutboundRequest request =
        LeaseReceipt.acknowledgement(
            listening.consumerGroupSpec().name(), topic, channel.name(), batch);
    ClientFutures.whenComplete(
        clientContext.send(channel, request, "acknowledging " + batch.size() + " messages"),
        (response, failure) -> {
          // If only a later batch arrived, these messages would run again after their successors.
          if (failure != null
              && failure.kind() != ClientException.Kind.REFUSED
              && !closing.getAsBoolean()) {
            clientContext.schedule(RETRY_BACKOFF_MS, () -> send(batch));
          } else {
            onAckResponse(batch.size(), response, failure);
          }
        });
  }

  private void onAckResponse(
      int count, @Nullable InboundFrame response, @Nullable ClientException failure) {
    if (failure != null) {
      log.warn("Messages may be redelivered to {}: {}", listening, failure.getMessage());
    } else if (response != null && !response.remark().isEmpty()) {
      log.warn("Messages will be redelivered to {}: {}", listening, response.remark());
    }
    unsettled.addAndGet(-count);
    flushing.set(false);
    flushAcks();
  }

  /**
   * Changes a lease. Returns the new receipt, or empty if the message is no longer leased to this
   * client.
   *
   * @param cause the listener's exception, which the broker records if this was the last attempt
   * @param isDefault whether the group's retry delays, if it has any, replace the time
   */
  CompletableFuture<Optional<LeaseReceipt>> changeLease(
      LeaseReceipt receipt, Duration invisible, @Nullable FailureSummary cause, boolean isDefault) {
    OutboundRequest request =
        receipt.change(
            listening.consumerGroupSpec().name(), topic, channel.name(), invisible.toMillis());
    if (isDefault) {
      request.with("defaultDelay", "true");
    }
    if (cause != null) {
      cause.addTo(request);
    }
    return clientContext
        .send(channel, request, "changing a lease", Set.of(ProtocolCodes.NO_MESSAGE))
        .thenApply(response ->
            response.code() == ProtocolCodes.SUCCESS
                ? Optional.of(receipt.changedBy(response, clientContext.clock().nanos()))
                : Optional.empty());
  }

  void redeliverAfter(
      LeaseReceipt receipt, Duration pause, @Nullable FailureSummary cause, boolean isDefault) {
    ClientFutures.whenComplete(
        changeLease(receipt, pause, cause, isDefault),
        (changed, failure) -> {
          if (failure != null) {
            log.debug(
                "Could not return a message; it will be redelivered when its lease expires",
                failure);
          }
          dropped();
        });
  }

  private void dropped() {
    unsettled.decrementAndGet();
  }
}
