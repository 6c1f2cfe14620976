package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.Delivery;
import io.openmessaging.api.Action;
import io.openmessaging.api.AsyncConsumeContext;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Accepts the result for a message that is processed asynchronously. Only the first result counts.
 */
final class LaterCommit extends AsyncConsumeContext {

  private final Delivery delivery;
  private final ListeningService.Settling settling;
  private final Semaphore uncommitted;
  private final AtomicBoolean done = new AtomicBoolean();

  /**
   * Creates the context of one message.
   * @param uncommitted a permit is released when the result arrives
   */
  LaterCommit(Delivery delivery, ListeningService.Settling settling, Semaphore uncommitted) {
    this.delivery = delivery;
    this.settling = settling;
    this.uncommitted = uncommitted;
  }

  @Override
  public void commit(Action action) {
    if (done.compareAndSet(false, true)) {
      uncommitted.release();
      Errors.run(() -> settling.settle(List.of(delivery), action));
    }
  }
}
