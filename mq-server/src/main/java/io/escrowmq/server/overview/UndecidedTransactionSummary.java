package io.escrowmq.server.overview;

import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.State;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * A summary of a producer group's undecided transactions in one state.
 *
 * @param state {@code HELD} or {@code PARKED}
 * @param overdue the number of transactions whose check-back is overdue because no producer is
 *     connected
 * @param oldestMs when the oldest half message arrived, in milliseconds since the epoch
 */
public record UndecidedTransactionSummary(
    String name, State state, long count, long overdue, long oldestMs) {

  /** The maximum number of transactions that are scanned per state. */
  private static final int MAX_SCANNED = 10_000;

  private static final int PAGE_SIZE = 1_000;

  /**
   * The delay after which a due check-back counts as overdue. A connected producer would have
   * received it within seconds.
   */
  private static final long OVERDUE_MS = 10_000;

  /**
   * Returns one summary per producer group, from the first 10,000 transactions that have the given
   * state. Blocks.
   */
  public static Collection<UndecidedTransactionSummary> of(
      TransactionDesk desk, State state, long nowMs) {
    TreeMap<String, UndecidedTransactionSummary> groups = new TreeMap<>();
    Optional<String> cursor = Optional.empty();
    int seen = 0;
    do {
      TransactionDesk.Page page = desk.list(query(state, cursor));
      for (TransactionEntry entry : page.entries()) {
        groups.merge(entry.producerGroup(), of(entry, nowMs), UndecidedTransactionSummary::merge);
      }
      seen += page.entries().size();
      cursor = page.cursor();
    } while (cursor.isPresent() && seen < MAX_SCANNED);
    return List.copyOf(groups.values());
  }

  private static TransactionDesk.Query query(State state, Optional<String> cursor) {
    Optional<String> any = Optional.empty();
    return new TransactionDesk.Query(Set.of(state), any, any, any, 0, PAGE_SIZE, cursor);
  }

  private static UndecidedTransactionSummary of(TransactionEntry entry, long nowMs) {
    boolean overdue =
        entry
            .open()
            .filter(it -> it.nextCheckAtMs() > 0 && nowMs - it.nextCheckAtMs() > OVERDUE_MS)
            .isPresent();
    return new UndecidedTransactionSummary(
        entry.producerGroup(), entry.state(), 1, overdue ? 1 : 0, entry.heldAtMs());
  }

  private UndecidedTransactionSummary merge(UndecidedTransactionSummary other) {
    return new UndecidedTransactionSummary(
        name,
        state,
        count + other.count,
        overdue + other.overdue,
        Math.min(oldestMs, other.oldestMs));
  }
}
