package io.escrowmq.outbox;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Finds the rows that are assigned by another layout than their topic's, as after a resize or a
 * restore, and whose key belongs to another broker. No assigned row may be sent during the search,
 * or a later row of the key could pass them. A row moves only when its former broker is known not
 * to have stored the row; while that broker fails, only the row's topic waits.
 */
final class RowReassigner {

  private final RowStore store;
  private final RowRouter router;
  private final AssignedLayouts layouts;

  /** The brokers whose stored layouts remain to be read, each with the last id that was read. */
  private final NavigableMap<String, Long> unread = new TreeMap<>();

  /** The brokers whose rows remain to be checked, each with the last checked id. */
  private final NavigableMap<String, Long> unchecked = new TreeMap<>();

  /** For each failing broker, the topics of the rows that must leave it. */
  private final Map<String, Set<String>> waitingTopics = new HashMap<>();

  private int seenChanges;

  /** Rows that must leave their state for that of their target. */
  record Move(List<RoutedRow> rows, String state) {}

  /** The known state of the rows that are assigned to a broker. */
  enum BrokerState {
    /** The broker has stored none of them. */
    READY,
    /** A request is about to show which of them the broker has stored. */
    BUSY,
    FAILING
  }

  /**
   * Creates the reassigner of an epoch.
   *
   * @param firstIds for each broker, the lowest id that an earlier epoch has assigned to it
   */
  RowReassigner(
      RowStore store, RowRouter router, AssignedLayouts layouts, Map<String, Long> firstIds) {
    this.store = store;
    this.router = router;
    this.layouts = layouts;
    firstIds.forEach((broker, id) -> unread.put(broker, id - 1));
  }

  boolean isPending() {
    return !unread.isEmpty() || !unchecked.isEmpty() || seenChanges != layouts.changes();
  }

  /** Whether a failing broker has a row of the topic that later rows must not pass. */
  boolean delays(String topic) {
    return waitingTopics.values().stream().anyMatch(topics -> topics.contains(topic));
  }

  /**
   * Reads or checks one page. Returns empty if no page is left, or if a route or a broker must be
   * awaited.
   */
  Optional<Move> next(Function<String, BrokerState> states) throws SQLException {
    if (!unread.isEmpty()) {
      return Optional.of(readLayouts(unread.firstKey()));
    }
    if (seenChanges != layouts.changes()
        || waitingTopics.keySet().stream().map(states).anyMatch(BrokerState.READY::equals)) {
      store.firstIds(RowStates.ASSIGNED).forEach((broker, id) -> unchecked.put(broker, id - 1));
      waitingTopics.clear();
      seenChanges = layouts.changes();
    }
    return unchecked.isEmpty()
        ? Optional.empty()
        : check(unchecked.firstKey(), states.apply(unchecked.firstKey()));
  }

  private Move readLayouts(String broker) throws SQLException {
    String state = RowStates.ASSIGNED + broker;
    List<RowStore.LayoutGroup> groups = store.layouts(state, unread.getOrDefault(broker, 0L));
    groups.forEach(group -> layouts.onStored(group.topic(), group.layout()));
    if (groups.stream().mapToLong(RowStore.LayoutGroup::rows).sum() < RowStore.MAX_GROUPED_ROWS) {
      unread.remove(broker);
    } else {
      groups.forEach(group -> unread.merge(broker, group.lastId(), Math::max));
    }
    return new Move(List.of(), state);
  }

  private Optional<Move> check(String broker, BrokerState brokerState) throws SQLException {
    String state = RowStates.ASSIGNED + broker;
    List<OutboxRow> page =
        store.read(state, unchecked.getOrDefault(broker, 0L), RowStore.MAX_PAGE_ROWS);
    Optional<List<RoutedRow>> found = router.misplaced(page, broker);
    if (found.isEmpty()) {
      return Optional.empty();
    }
    List<RoutedRow> misplaced = found.get();
    if (!misplaced.isEmpty() && brokerState != BrokerState.FAILING) {
      // The page is read again, because the move can fail.
      return brokerState == BrokerState.READY
          ? Optional.of(new Move(misplaced, state))
          : Optional.empty();
    }
    for (RoutedRow routed : misplaced) {
      waitingTopics.computeIfAbsent(broker, absent -> new HashSet<>()).add(routed.row().topic());
    }
    if (page.isEmpty()) {
      unchecked.remove(broker);
    } else {
      unchecked.put(broker, page.get(page.size() - 1).id());
    }
    return Optional.of(new Move(List.of(), state));
  }
}
