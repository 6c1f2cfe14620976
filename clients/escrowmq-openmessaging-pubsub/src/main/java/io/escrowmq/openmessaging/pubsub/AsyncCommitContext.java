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

  private final LeasedDelivery leasedDelivery;
  private final ListenerConsumerBase.DeliverySettler deliverySettler;
  private final UncommittedLimiter uncommitted;
  private final AtomicBoolean done = new AtomicBoolean();

  /**
   * Creates the context of one message.
   *
   * @param uncommitted the message is released from this limiter when the result arrives
   */
  AsyncCommitContext(
      LeasedDelivery leasedDelivery,
      ListenerConsumerBase.DeliverySettler deliverySettler,
      UncommittedLimiter uncommitted) {
    this.leasedDelivery = leasedDelivery;
    this.deliverySettler = deliverySettler;
    this.uncommitted = uncommitted;
  }

  @Override
  public void commit(Action action) {
    if (done.compareAndSet(false, true)) {
      uncommitted.release(leasedDelivery);
      PubSubExceptions.run(() -> deliverySettler.settle(List.of(leasedDelivery), action));
    }
  }
}
