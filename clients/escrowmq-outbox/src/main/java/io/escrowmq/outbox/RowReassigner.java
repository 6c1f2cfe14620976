package io.escrowmq.outbox;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Finds the rows that are assigned to their key's former broker after a resize. No assigned row may
 * be sent until these rows have moved, or a later row of the key could pass them. A row moves only
 * when its former broker is known not to have stored the row.
 */
final class RowReassigner {

  private final RowStore store;
  private final RowRouter router;

  /** The brokers whose rows remain to be checked, each with the last checked id. */
  private final NavigableMap<String, Long> unchecked = new TreeMap<>();

  private int seenLayoutChanges;

  /** Rows that must leave their state for that of their target. */
  record Move(List<RoutedRow> rows, String state) {}

  RowReassigner(RowStore store, RowRouter router) {
    this.store = store;
    this.router = router;
  }

  /**
   * Checks the rows of these brokers although no route has changed. An earlier epoch may have
   * assigned the rows by a layout that a restore has undone.
   */
  void check(List<String> brokers) throws SQLException {
    Map<String, Long> firstIds = new TreeMap<>(store.firstIds(RowStates.ASSIGNED));
    firstIds.keySet().retainAll(brokers);
    firstIds.forEach((broker, id) -> unchecked.put(broker, id - 1));
  }

  boolean isPending() {
    return !unchecked.isEmpty() || seenLayoutChanges != router.layoutChanges();
  }

  /**
   * Checks one page. Returns empty if no page is left, or if a route or a broker must be awaited.
   *
   * @param isReady whether a broker has stored none of the rows in the table
   */
  Optional<Move> next(Predicate<String> isReady) throws SQLException {
    if (seenLayoutChanges != router.layoutChanges()) {
      store.firstIds(RowStates.ASSIGNED).forEach((broker, id) -> unchecked.put(broker, id - 1));
      seenLayoutChanges = router.layoutChanges();
    }
    Map.Entry<String, Long> first = unchecked.firstEntry();
    if (first == null) {
      return Optional.empty();
    }
    String broker = first.getKey();
    String state = RowStates.ASSIGNED + broker;
    List<OutboxRow> page = store.read(state, first.getValue(), RowStore.MAX_PAGE_ROWS);
    Optional<List<RoutedRow>> movable =
        router.misplaced(page, broker).filter(rows -> rows.isEmpty() || isReady.test(broker));
    if (page.isEmpty()) {
      unchecked.remove(broker);
    } else if (movable.filter(List::isEmpty).isPresent()) {
      // A page with misplaced rows is read again, because their move can fail.
      unchecked.put(broker, page.get(page.size() - 1).id());
    }
    return movable.map(rows -> new Move(rows, state));
  }
}
