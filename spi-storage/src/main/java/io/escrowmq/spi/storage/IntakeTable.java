package io.escrowmq.spi.storage;

import java.time.Duration;
import java.util.List;

/**
 * A relational table into which applications insert messages within their own transactions. The
 * broker moves each row into the store and then deletes the row. Tracking the highest moved id
 * instead would miss rows, because a row with a lower id may be committed later.
 *
 * <p>Blocking. Used by one thread at a time, except that any thread may request the statistics.
 * Methods throw {@link StorageException.Unavailable}: retriable if the database does not respond,
 * and fatal if an administrator must act as the remedy describes.
 */
public interface IntakeTable extends AutoCloseable {

  /**
   * Checks that the table exists, has a known version, is readable, and is not being moved by
   * another store.
   *
   * @return a random number chosen when the table was created, which is part of its messages'
   *     unique keys
   */
  long check();

  /**
   * Reads committed rows in id order.
   *
   * @param maxBytes the limit on the total body size; one row is returned regardless of its size
   */
  List<IntakeRow> read(int maxRows, long maxBytes);

  /**
   * Sets aside a row that can never be sent, with the reason. Does nothing if the row no longer
   * exists.
   */
  void reject(IntakeRow row, String reason);

  /**
   * Waits until new rows may be available. The caller must read again in any case.
   *
   * @param idle true if no rows have arrived for a while; applications are then asked to send a
   *     notification, if the database supports notifications
   */
  void await(Duration timeout, boolean idle);

  /** Returns the table's statistics. */
  IntakeFigures figures();

  @Override
  void close();
}
