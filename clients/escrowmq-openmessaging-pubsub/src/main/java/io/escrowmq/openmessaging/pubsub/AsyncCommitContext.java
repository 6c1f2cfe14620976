package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.LeasedDelivery;
import io.openmessaging.api.Action;
import io.openmessaging.api.AsyncConsumeContext;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Accepts the result for a message that is processed asynchronously. Only the first result counts.
 */
final class AsyncCommitContext extends AsyncConsumeContext {

  private final LeasedDelivery leasedDelivery;
  private final ListenerConsumerBase.DeliverySettler deliverySettler;
  private final Semaphore uncommitted;
  private final AtomicBoolean done = new AtomicBoolean();

  /**
   * Creates the context of one message.
   *
   * @param uncommitted a permit is released when the result arrives
   */
  AsyncCommitContext(
      LeasedDelivery leasedDelivery,
      ListenerConsumerBase.DeliverySettler deliverySettler,
      Semaphore uncommitted) {
    this.leasedDelivery = leasedDelivery;
    this.deliverySettler = deliverySettler;
    this.uncommitted = uncommitted;
  }

  @Override
  public void commit(Action action) {
    if (done.compareAndSet(false, true)) {
      uncommitted.release();
      PubSubExceptions.run(() -> deliverySettler.settle(List.of(leasedDelivery), action));
    }
  }
}
