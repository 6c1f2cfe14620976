package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.Outcome;
import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.openmessaging.exception.OMSTransactionException;
import io.openmessaging.producer.TransactionStateCheckListener.TransactionalContext;

/** Records a check listener's answer, which defaults to "unknown". Thread-safe. */
final class CheckBackContext implements TransactionalContext {

  private Outcome state = Outcome.UNKNOWN;
  private boolean ended;

  @Override
  public void commit() {
    setOutcome(Outcome.COMMIT);
  }

  @Override
  public void rollback() {
    setOutcome(Outcome.ROLLBACK);
  }

  @Override
  public void unknown() {
    setOutcome(Outcome.UNKNOWN);
  }

  /** Ends the check-back and returns the answer. Later answers are rejected. */
  synchronized Outcome end() {
    ended = true;
    return state;
  }

  private synchronized void setOutcome(Outcome answer) {
    if (ended) {
      throw new OMSTransactionException(
          DriverErrorCode.TRANSACTION.statusCode(),
          "the check listener has already returned, and its answer was sent: answer within"
              + " check(); the server repeats the check-back while the answer is \"unknown\"");
    }
    state = answer;
  }
}
