package io.escrowmq.spi.storage;

import java.util.List;
import java.util.OptionalInt;

/**
 * An intake (outbox) table in an application's database, as opposed to the store's own database.
 */
public interface ForeignIntake extends IntakeTable {

  /** Deletes rows whose messages have been stored. Rows that no longer exist are ignored. */
  void remove(MovedRows rows);

  /**
   * Like {@link #remove}, but keeps a row that has one of the ids and another enqueue time, as a
   * row of a copied or restored database can.
   *
   * @param enqueuedAtMs the time of each row, in the order of the ids
   */
  default void removeExactly(MovedRows rows, List<Long> enqueuedAtMs) {
    remove(rows);
  }

  /**
   * Returns the number that {@link #advanceMark} has stored in the table's database, which shows
   * whether that database or the store went back in time. Fails like {@link #check} if the table
   * has another owner or source than at the last check.
   *
   * <p>Cost: two lookups.
   *
   * @return 0 if there is no mark yet; empty if the database cannot store one
   */
  default OptionalInt mark() {
    return OptionalInt.empty();
  }

  /** Replaces the mark with a higher one, unless the mark has changed. Returns whether it did. */
  default boolean advanceMark(int from, int to) {
    return false;
  }
}
