package io.escrowmq.light;

/**
 * Answers a broker's question about a transaction that nobody decided. The question may go to any
 * client of the producer group, also to one that never saw the transaction, and may come more than
 * once.
 */
@FunctionalInterface
public interface CheckBack {

  /**
   * What became of the application's own transaction. May block; an exception means {@link
   * Outcome#UNKNOWN}.
   *
   * @param key as given to {@link EscrowClient#begin}
   * @return {@link Outcome#ROLLBACK} only if it can no longer commit: "no row found" does not say
   *     that while it may still be running
   */
  Outcome outcomeOf(String key) throws Exception;
}
