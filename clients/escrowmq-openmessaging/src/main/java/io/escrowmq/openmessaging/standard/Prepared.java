package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.HeldMessage;
import io.openmessaging.producer.TransactionalResult;
import java.util.List;
import java.util.function.Consumer;

/**
 * A message that waits for its transaction, and its copies for other queues. The server asks about
 * each of them that it hears nothing about.
 *
 * @param held the message itself is the last one
 */
record Prepared(String messageId, String transactionId, List<HeldMessage> held)
    implements TransactionalResult {

  @Override
  public void commit() {
    decide(HeldMessage::commit);
  }

  @Override
  public void rollback() {
    decide(HeldMessage::rollback);
  }

  /** Goes on after a failure, so that as little as possible is left to questions. */
  private void decide(Consumer<HeldMessage> decision) {
    Errors.run(() -> DriverException.forEach(held, decision));
  }
}
