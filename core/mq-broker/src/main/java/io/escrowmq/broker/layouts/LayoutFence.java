package io.escrowmq.broker.layouts;

import io.escrowmq.broker.writes.WriteBarrier;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Registration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Refuses the keyed sends that would break a key's order during or after a resize. A send is keyed
 * if it names a layout version, or lets the broker choose the queue of its ordering key. Official
 * producers name a queue and no version, so they pass. Thread-safe and non-blocking.
 */
public final class LayoutFence {

  private final WriteBarrier barrier = new WriteBarrier();
  private final Function<String, LayoutState> states;
  private final int shard;
  private final Collection<String> suspended = new CopyOnWriteArrayList<>();

  LayoutFence(Function<String, LayoutState> states, int shard) {
    this.states = states;
    this.shard = shard;
  }

  public static boolean isKeyed(SendRequest request) {
    return request.layoutVersion() != TopicLayout.NO_VERSION
        || (request.queue() < 0 && request.propertiesText().contains(PropertyNames.ORDERING_KEY));
  }

  /** Checks the messages of a write, and starts it. No resize takes effect until it has ended. */
  public <T> CompletionStage<T> guard(
      List<SendRequest> requests, Supplier<CompletionStage<T>> write) {
    return barrier.track(() -> {
      requests.forEach(this::check);
      return write.get();
    });
  }

  /**
   * Like {@link #guard}, for the message of a device, whose path is its key. A path never moves to
   * another shard, so the message waits only for this one.
   */
  public <T> CompletionStage<T> guardDevice(
      SendRequest request, Supplier<CompletionStage<T>> write) {
    return barrier.track(() -> {
      if (suspended.contains(request.topic()) || states.apply(request.topic()).switching()) {
        throw resizing(request, "its queues are changing", "Send again shortly.");
      }
      return write.get();
    });
  }

  /**
   * Throws {@code STALE_LAYOUT} if the send must be routed again, and {@code OVERLOADED} if it must
   * wait.
   */
  public void check(SendRequest request) {
    if (!isKeyed(request) || MessageOrigin.isRetryOrDeadLetter(request.topic())) {
      return;
    }
    boolean isSuspended = suspended.contains(request.topic());
    LayoutState state = states.apply(request.topic());
    LayoutRow row = state.row();
    int version = request.layoutVersion();
    // A lookup waits for its layout, because until then the first attempt can still arrive here.
    boolean switching = state.switching() || -version > row.version();
    if (!switching && version != TopicLayout.NO_VERSION && version != row.version()) {
      throw new BrokerException(
          ErrorCode.STALE_LAYOUT,
          "the message was routed by layout %s of topic %s, but this broker has layout %s"
              .formatted(version, request.topic(), row.version()),
          "Fetch the route of the topic, and send the message again.");
    }
    checkOpen(request, row, isSuspended || switching);
  }

  private void checkOpen(SendRequest request, LayoutRow row, boolean switching) {
    if (switching || !row.peersSwitched()) {
      throw resizing(
          request,
          "not all of its brokers have the new layout yet",
          "Send again shortly. If this persists, check that every shard is served.");
    }
    if (!row.closedQueues().isEmpty() && isClosed(row, request)) {
      throw resizing(
          request,
          "the key's queue waits for earlier transactions",
          "Send again shortly. If this persists, decide the transactions that './mq tx list' shows.");
    }
  }

  private boolean isClosed(LayoutRow row, SendRequest request) {
    TopicLayout local = TopicLayout.first(List.of(row.layout().queuesOf(shard)));
    return orderingKey(request)
        .filter(_ -> request.queue() < 0)
        .map(key -> local.queueOf(key).queue())
        .or(() -> Optional.of(request.queue()))
        .filter(queue -> row.closedQueues().contains(queue) && row.isOpen(queue))
        .isPresent();
  }

  /**
   * Lets a transaction that was open at a resize keep the former queue of a key that it has used.
   * Returns any other request unchanged.
   *
   * @param transaction the first half of the transaction's handle
   */
  public SendRequest continuing(long transaction, SendRequest request) {
    LateMessages late = states.apply(request.topic()).late();
    if (late.all().isEmpty() || !isKeyed(request)) {
      return request;
    }
    return orderingKey(request)
        .flatMap(key -> late.queueOf(transaction, key))
        .map(
            queue -> request.toBuilder().queue(queue).layoutVersion(TopicLayout.NO_VERSION).build())
        .orElse(request);
  }

  Registration suspend(String topic) {
    suspended.add(topic);
    return () -> suspended.remove(topic);
  }

  /** Waits for the keyed sends that have passed their check. */
  synchronized void awaitSends() {
    barrier.await();
  }

  private static Optional<String> orderingKey(SendRequest request) {
    return MessageProperties.find(request.propertiesText(), PropertyNames.ORDERING_KEY);
  }

  private static BrokerException resizing(SendRequest request, String reason, String remedy) {
    return new BrokerException(
        ErrorCode.OVERLOADED,
        "nothing was stored, because topic %s is being resized, and %s"
            .formatted(request.topic(), reason),
        remedy);
  }
}
