package io.escrowmq.spi.storage;

import java.time.Duration;
import java.util.List;
import java.util.Set;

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
   * Checks that the table exists, has a known version, is readable, and that no other store is
   * consuming its rows.
   *
   * <p>Cost: a few lookups.
   *
   * @return a random number chosen when the table was created, which is part of its messages'
   *     unique keys
   */
  long check();

  /**
   * Reads committed rows in id order.
   *
   * <p>Cost: a page, plus the bodies.
   *
   * @param maxBytes the limit on the total body size; one row is returned regardless of its size
   */
  List<IntakeRow> read(int maxRows, long maxBytes);

  /**
   * Repeats the preceding {@link #read} without the rows of some topics, which must wait. The
   * default returns nothing, so that the other rows wait too.
   *
   * <p>Cost: a page, plus the skipped rows.
   *
   * @param topics at least one topic
   */
  default List<IntakeRow> readExcept(Set<String> topics, int maxRows, long maxBytes) {
    return List.of();
  }

  /**
   * Sets aside a row that can never be sent, with the reason. Does nothing if the row no longer
   * exists.
   */
  void reject(IntakeRow row, String reason);

  /**
   * Waits until new rows may be available, or the timeout expires. The caller must read the table
   * again in either case.
   *
   * @param idle true if no rows have arrived for a while; if the database supports notifications,
   *     later inserts then send one, which ends the wait
   */
  void await(Duration timeout, boolean idle);

  /**
   * Returns the table's statistics.
   *
   * <p>Cost: counts up to {@link IntakeFigures#MAX_COUNTED} waiting rows, and as many rejected
   * rows.
   */
  IntakeFigures figures();

  @Override
  void close();
}
