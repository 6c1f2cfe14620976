package io.escrowmq.spring;

import org.springframework.transaction.PlatformTransactionManager;

/**
 * The database in which the effects of listeners and saga steps happen exactly once. Declare this
 * bean to choose among several transaction managers.
 *
 * @param manager commits the effects in one transaction with a row of the inbox
 * @param checkpoints whether messages are read again if the database loses their effects
 */
public record OnceInDatabase(
    BusinessDatabase database, PlatformTransactionManager manager, boolean checkpoints) {

  public OnceInDatabase(BusinessDatabase database, PlatformTransactionManager manager) {
    this(database, manager, true);
  }

  /** Returns a copy for Apache RocketMQ's servers, which store no checkpoints. */
  public OnceInDatabase withoutCheckpoints() {
    return new OnceInDatabase(database, manager, false);
  }
}
