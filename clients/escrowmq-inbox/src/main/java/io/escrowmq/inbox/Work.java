package io.escrowmq.inbox;

import java.sql.Connection;

/**
 * The effects of a message.
 *
 * @param <X> the checked exception that the work may throw
 */
@FunctionalInterface
public interface Work<X extends Exception> {

  /**
   * Does all of the work on the given connection, which refuses to commit. Must not roll back.
   *
   * @throws X if the message must be redelivered
   */
  void on(Connection connection) throws X;
}
