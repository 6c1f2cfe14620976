package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.FetchedMessage;
import io.escrowmq.openmessaging.core.LeasedDelivery;
import io.openmessaging.api.Action;
import io.openmessaging.api.AsyncConsumeContext;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls an asynchronous listener, which returns before its message is processed. A message that the
 * listener never commits is redelivered. While {@code MAX_UNCOMMITTED} messages are uncommitted,
 * the next listener call is delayed, by at most the acknowledgement timeout.
 */
final class AsyncListenerHandler implements ListenerConsumerBase.DeliveryHandler {

  private static final Logger log = LoggerFactory.getLogger(AsyncListenerHandler.class);

  /** The maximum number of uncommitted messages per topic. */
  private static final int MAX_UNCOMMITTED = 1_000;

  private static final long DRAIN_SECONDS = 20;

  private final String topic;
  private final int ackTimeoutMs;
  private final BiConsumer<FetchedMessage, AsyncConsumeContext> listener;
  private final UncommittedLimiter uncommitted = new UncommittedLimiter(MAX_UNCOMMITTED);

  AsyncListenerHandler(
      String topic, int ackTimeoutMs, BiConsumer<FetchedMessage, AsyncConsumeContext> listener) {
    this.topic = topic;
    this.ackTimeoutMs = ackTimeoutMs;
    this.listener = listener;
  }

  @Override
  public void handle(List<LeasedDelivery> deliveries) {
    LeasedDelivery delivery = deliveries.get(0);
    try {
      if (!uncommitted.admit(delivery, ackTimeoutMs)) {
        log.warn(
            "{} messages of {} were not committed in time, and are delivered again: check"
                + " that every path through the listener calls commit",
            MAX_UNCOMMITTED,
            topic);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    listener.accept(delivery.message(), contextOf(delivery));
  }

  /**
   * Returns the context through which the listener reports its result. Only the first result
   * counts.
   */
  private AsyncConsumeContext contextOf(LeasedDelivery delivery) {
    AtomicBoolean done = new AtomicBoolean();
    return new AsyncConsumeContext() {
      @Override
      public void commit(Action action) {
        if (done.compareAndSet(false, true)) {
          uncommitted.release(delivery);
          PubSubExceptions.run(() -> ListenerConsumerBase.settle(List.of(delivery), action));
        }
      }
    };
  }

  @Override
  public void awaitSettled() {
    try {
      uncommitted.awaitEmpty(TimeUnit.SECONDS.toMillis(DRAIN_SECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
