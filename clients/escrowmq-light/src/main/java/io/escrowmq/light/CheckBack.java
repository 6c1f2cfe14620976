package io.escrowmq.light;

/**
 * Answers a broker's check-back for an undecided transaction. The check-back may go to any client
 * of the producer group, including one that never saw the transaction, and may be repeated.
 */
@FunctionalInterface
public interface CheckBack {

  /**
   * Returns the outcome of the application's local transaction. May block; an exception is treated
   * as {@link Outcome#UNKNOWN}.
   *
   * @param key the key passed to {@link EscrowClient#begin}
   * @return {@link Outcome#ROLLBACK} only if the local transaction can no longer commit. A missing
   *     row does not prove that while the transaction may still be running
   */
  Outcome outcomeOf(String key) throws Exception;
}
