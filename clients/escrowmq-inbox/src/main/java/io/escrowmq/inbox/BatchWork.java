package io.escrowmq.inbox;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * The effects of several messages, for {@link Inbox#onceEach}.
 *
 * @param <X> the checked exception that the work throws
 */
@FunctionalInterface
public interface BatchWork<X extends Exception> {
  /**
   * Applies the effects in the connection's open transaction. Must neither commit nor roll back.
   *
   * @param messageKeys the keys of the messages that are not duplicates, in the given order; never
   *     empty
   */
  void on(Connection connection, List<String> messageKeys) throws X, SQLException;
}
