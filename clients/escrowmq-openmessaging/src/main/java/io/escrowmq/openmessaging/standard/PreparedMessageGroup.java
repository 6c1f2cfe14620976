package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.HeldMessage;
import io.openmessaging.producer.TransactionalResult;
import java.util.List;
import java.util.function.Consumer;

/**
 * A half message and its routed copies. The server checks back on each one for which no decision
 * arrives.
 *
 * @param held the copies, followed by the original message
 */
record PreparedMessageGroup(String messageId, String transactionId, List<HeldMessage> held)
    implements TransactionalResult {

  @Override
  public void commit() {
    decide(HeldMessage::commit);
  }

  @Override
  public void rollback() {
    decide(HeldMessage::rollback);
  }

  /**
   * Sends the decision for every half message. Continues after a failure, so that as few messages
   * as possible are left to check-backs.
   */
  private void decide(Consumer<HeldMessage> decision) {
    StandardExceptions.run(() -> DriverException.forEach(held, decision));
  }
}
