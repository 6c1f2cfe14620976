package io.escrowmq.spring;

import io.escrowmq.outbox.OutboxRelay;
import java.time.Duration;
import java.util.List;

/**
 * Sends an application's messages, either immediately or with the current transaction. Connects at
 * the first message. Thread-safe.
 */
public interface Outbox extends AutoCloseable {

  /** Returns the configured mode. */
  TransactionMode mode();

  /** Returns the running relays, one for each tenant's table {@code escrow_outbox}. */
  List<OutboxRelay> relays();

  /**
   * Applies {@link OutboxRelay#flush} to each tenant's table, and returns the number of unsent
   * rows.
   *
   * @throws IllegalStateException if a table cannot be read
   */
  long flush(Duration timeout);

  /** Checks the table that the mode needs, and returns a line if it is missing. */
  List<String> problems();

  /**
   * Starts the work that other processes of this application may have left, in any mode: relays the
   * rows of {@code escrow_outbox}, and answers check-backs.
   */
  void resume();

  /** Waits for the messages in flight and closes the connections. */
  @Override
  void close();
}
