package io.escrowmq.client;

/**
 * Responds to the server's check-back for an undecided transaction. A check-back may go to any
 * instance of the producer group, including one that never saw the transaction, and may be
 * repeated. Called on the client's threads; an exception counts as {@link LocalOutcome#UNKNOWN}.
 */
@FunctionalInterface
public interface CheckListener {

  /**
   * Returns the outcome of the local transaction.
   *
   * @param key the key that the transaction was opened with
   * @return the outcome; {@link LocalOutcome#ROLLBACK} only if the local transaction can no longer
   *     commit. "No row found" is not sufficient while the local transaction may still be running
   */
  LocalOutcome check(String key);
}
