package io.escrowmq.spi.protocol.outbox;

import io.escrowmq.spi.storage.Internal;

/**
 * The state of a whole outbox table, as its relay reports it to every broker.
 *
 * @param description names the application and the table
 * @param waitingRows the committed rows that are neither sent nor rejected
 * @param oldestAgeMs the age of the oldest waiting row; 0 if no row waits
 * @param rejectedRows the rows that stay in the table until they are resent or discarded
 * @param error the reason why rows are not being sent; empty if there is none
 */
@Internal
public record OutboxReport(
    String description, long waitingRows, long oldestAgeMs, long rejectedRows, String error) {

  /** Stands in for the report of a relay that has not reported yet. */
  public static final OutboxReport NONE = new OutboxReport("", 0, 0, 0, "");
}
