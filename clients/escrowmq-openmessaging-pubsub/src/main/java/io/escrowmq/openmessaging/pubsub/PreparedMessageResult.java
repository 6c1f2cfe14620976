package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.HeldMessage;
import io.openmessaging.api.TransactionalResult;

/**
 * The result of sending a half message, through which the application commits or rolls back.
 * Thread-safe.
 */
final class PreparedMessageResult extends TransactionalResult {

  private final HeldMessage held;

  PreparedMessageResult(HeldMessage held) {
    this.held = held;
  }

  @Override
  public void commit() {
    PubSubExceptions.run(held::commit);
  }

  @Override
  public void rollback() {
    PubSubExceptions.run(held::rollback);
  }
}
