package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.Outcome;
import io.openmessaging.exception.OMSTransactionException;
import io.openmessaging.producer.TransactionStateCheckListener.TransactionalContext;

/**
 * Records a check listener's answer, which defaults to "unknown". Thread-safe.
 */
final class CheckAnswer implements TransactionalContext {

  private static final int TRANSACTION = 1500;

  private Outcome state = Outcome.UNKNOWN;
  private boolean given;

  @Override
  public void commit() {
    say(Outcome.COMMIT);
  }

  @Override
  public void rollback() {
    say(Outcome.ROLLBACK);
  }

  @Override
  public void unknown() {
    say(Outcome.UNKNOWN);
  }

  /**
   * Ends the check-back and returns the answer. Later answers are rejected.
   */
  synchronized Outcome end() {
    given = true;
    return state;
  }

  private synchronized void say(Outcome answer) {
    if (given) {
      throw new OMSTransactionException(
          TRANSACTION,
          "the check has returned and its answer was sent: answer within check(); the" + " server repeats the check-back while the answer is \"unknown\"");
    }
    state = answer;
  }
}
