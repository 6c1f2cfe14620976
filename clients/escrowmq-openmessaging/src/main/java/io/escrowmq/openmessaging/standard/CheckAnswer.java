package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.Outcome;
import io.openmessaging.exception.OMSTransactionException;
import io.openmessaging.producer.TransactionStateCheckListener.TransactionalContext;

/** Takes a check listener's answer, which is "unknown" if it gives none. Thread-safe. */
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

  /** Ends the question. */
  synchronized Outcome end() {
    given = true;
    return state;
  }

  private synchronized void say(Outcome answer) {
    if (given) {
      throw new OMSTransactionException(
          TRANSACTION,
          "the check has returned, and its answer is given: answer within check(); the server asks"
              + " again as long as it hears \"unknown\"");
    }
    state = answer;
  }
}
