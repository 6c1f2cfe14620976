package io.escrowmq.broker.outbox;

import java.util.List;

/**
 * The store's side of the conversion of an intake, the table behind {@code escrowmq_send} in
 * version 1. That version stored a batch of rows first, and deleted the rows afterwards. Blocking
 * and thread-safe.
 */
@FunctionalInterface
public interface IntakeProgress {

  /** Selects the row with this id, if its enqueue time is within both bounds. */
  record StoredRow(long id, long enqueuedFromMs, long enqueuedToMs) {}

  /**
   * The final state of an intake in this store.
   *
   * @param store the name under which this store has claimed intakes; empty if it has none
   * @param storedRows the rows that already are messages, but may not have been deleted
   */
  record FencedIntake(String store, List<StoredRow> storedRows) {}

  /**
   * Fails every batch of the intake that is still on its way, and returns the last stored one. The
   * result is final if the caller has locked the intake before. Idempotent.
   */
  FencedIntake fence(long source);
}
