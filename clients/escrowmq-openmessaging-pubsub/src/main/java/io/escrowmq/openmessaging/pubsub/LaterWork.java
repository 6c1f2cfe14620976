package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.Delivery;
import io.escrowmq.openmessaging.pubsub.ListeningService.Settling;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls an asynchronous listener, which returns before its message is processed. A message that the listener never commits is redelivered. At the limit of uncommitted messages, the next message waits for at most the acknowledgement timeout.
 */
final class LaterWork implements ListeningService.Work {

  private static final Logger log = LoggerFactory.getLogger(LaterWork.class);

  /**
   * The maximum number of uncommitted messages per topic.
   */
  private static final int MOST_UNCOMMITTED = 1_000;

  private static final long DRAIN_SECONDS = 20;

  private final String topic;
  private final int ackTimeoutMs;
  private final BiConsumer<Delivery, LaterCommit> listener;
  private final Semaphore uncommitted = new Semaphore(MOST_UNCOMMITTED);

  LaterWork(String topic, int ackTimeoutMs, BiConsumer<Delivery, LaterCommit> listener) {
    this.topic = topic;
    this.ackTimeoutMs = ackTimeoutMs;
    this.listener = listener;
  }

  @Override
  public void on(List<Delivery> deliveries, Settling settling) {
    try {
      if (!uncommitted.tryAcquire(ackTimeoutMs, TimeUnit.MILLISECONDS)) {
        log.warn(
            "{} messages of {} were not committed in time, and are delivered again: check" + " that every path through the listener calls commit",
            MOST_UNCOMMITTED,
            topic);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    Delivery delivery = deliveries.get(0);
    listener.accept(delivery, new LaterCommit(delivery, settling, uncommitted));
  }

  @Override
  public void awaitSettled() {
    try {
      if (uncommitted.tryAcquire(MOST_UNCOMMITTED, DRAIN_SECONDS, TimeUnit.SECONDS)) {
        uncommitted.release(MOST_UNCOMMITTED);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
