package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.LeasedDelivery;
import io.openmessaging.api.Action;
import io.openmessaging.api.AsyncConsumeContext;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Accepts the result for a message that is processed asynchronously. Only the first result counts.
 */
final class AsyncCommitContext extends AsyncConsumeContext {

  private final LeasedDelivery delivery;

  private final UncommittedLimiter uncommitted;
  private final AtomicBoolean done = new AtomicBoolean();

  /**
   * Creates the context of one message.
   *
   * @param uncommitted the message is released from this limiter when the result arrives
   */
  AsyncCommitContext(LeasedDelivery delivery, UncommittedLimiter uncommitted) {

    this.delivery = delivery;

    this.uncommitted = uncommitted;
  }

  @Override
  public void commit(Action action) {
    if (done.compareAndSet(false, true)) {
      uncommitted.release(delivery);
      PubSubExceptions.run(() -> ListenerConsumerBase.settle(List.of(delivery), action));
    }
  }
}
