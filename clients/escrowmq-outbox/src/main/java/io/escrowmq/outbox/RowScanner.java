package io.escrowmq.outbox;

import io.escrowmq.tables.internal.Dialect;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reads the first rows of a state without passing the index entries of deleted rows again and
 * again. Ids are not committed in order, so a scan of new rows skips ids only in two cases:
 *
 * <ul>
 *   <li>Ids are <em>final</em> once every transaction that could have drawn them has ended.
 *   <li>A <em>sweep</em> pages through a backlog, up to an id that existed before the sweep. A row
 *       that commits behind the sweep waits for the next sweep. So do the rows that must follow
 *       that row, because their ids are drawn after that commit.
 * </ul>
 */
final class RowScanner {
  private static final int MAX_SWEEP_IDS = 20_000;
  private static final int MIN_FINAL_ID_STEP = 1_000;
  private static final int MAX_RETURNED_ROWS = 20_000;

  private final RowStore store;

  /** For each state, an id at or below which the state has no rows, except {@link #returned}. */
  private final Map<String, Long> floors = new HashMap<>();

  /**
   * The rows that became new again at or below the floor. A lower floor would expose all deleted
   * rows above them.
   */
  private final NavigableSet<RowId> returned = new TreeSet<>(Comparator.comparingLong(RowId::id));

  private final Set<String> openWriters = new HashSet<>();
  private long highestId;
  private long finalId;

  /** Becomes the final id when {@link #openWriters} have ended. */
  private long candidateId;

  private long sweepAfterId;
  private long sweepEndId;
  private boolean backlog;

  RowScanner(RowStore store) {
    this.store = store;
  }

  /** Whether the last {@link #readNew} may have left committed rows unread. */
  boolean hasBacklog() {
    return backlog || !returned.isEmpty();
  }

  List<OutboxRow> readNew() throws SQLException {
    while (!returned.isEmpty()) {
      List<RowId> page = returned.stream().limit(RowStore.MAX_PAGE_ROWS).toList();
      List<OutboxRow> remaining = store.readAgain(page, RowStates.NEW, null);
      page.forEach(returned::remove);
      if (!remaining.isEmpty()) {
        returned.addAll(OutboxRow.ids(remaining));
        return remaining;
      }
    }
    List<OutboxRow> rows =
        sweepEndId == 0
            ? List.of()
            : upTo(sweepEndId, store.read(RowStates.NEW, sweepAfterId, RowStore.MAX_PAGE_ROWS));
    if (rows.isEmpty()) {
      rows = readNewFromFloor();
    }
    if (!rows.isEmpty()) {
      sweepAfterId = rows.get(0).id() - 1;
      highestId = Math.max(highestId, rows.get(rows.size() - 1).id());
    }
    return rows;
  }

  private List<OutboxRow> readNewFromFloor() throws SQLException {
    // A query with READPAST is not a snapshot: rows can commit behind it, as behind a sweep.
    boolean bounded = backlog || store.dialect() == Dialect.SQL_SERVER;
    long endId = bounded ? store.maxId() : Long.MAX_VALUE;
    List<OutboxRow> found = endId == 0 ? List.of() : readFromFloor(RowStates.NEW, finalId);
    List<OutboxRow> rows = upTo(endId, found);
    boolean full = rows.size() == RowStore.MAX_PAGE_ROWS;
    sweepEndId = bounded && full ? Math.min(endId, rows.get(0).id() + MAX_SWEEP_IDS) : 0;
    backlog = full || rows.size() < found.size();
    return rows;
  }

  /** Reads a state that rows enter only through the relay, which calls {@link #onMoved}. */
  List<OutboxRow> readAssigned(String state) throws SQLException {
    return readFromFloor(state, Long.MAX_VALUE);
  }

  private List<OutboxRow> readFromFloor(String state, long maxFloor) throws SQLException {
    List<OutboxRow> rows =
        store.read(state, floors.getOrDefault(state, 0L), RowStore.MAX_PAGE_ROWS);
    floors.put(state, rows.isEmpty() ? maxFloor : Math.min(maxFloor, rows.get(0).id() - 1));
    return rows;
  }

  void onMoved(List<OutboxRow> rows, String state) {
    long below = rows.stream().mapToLong(OutboxRow::id).min().orElseThrow() - 1;
    if (!state.equals(RowStates.NEW)) {
      floors.computeIfPresent(state, (same, floor) -> Math.min(floor, below));
      return;
    }
    long floor = floors.getOrDefault(state, 0L);
    rows.stream().filter(row -> row.id() <= floor).forEach(row -> returned.add(row.rowId()));
    sweepAfterId = Math.min(sweepAfterId, Math.max(floor, below));
    if (returned.size() > MAX_RETURNED_ROWS) {
      sweepAfterId = returned.first().id() - 1;
      floors.put(state, sweepAfterId);
      returned.clear();
    }
  }

  /** Verifies that scans skip no new row, and makes the other scans start at the lowest id. */
  void verifyFloors() throws SQLException {
    floors.keySet().retainAll(Set.of(RowStates.NEW));
    long floor = floors.getOrDefault(RowStates.NEW, 0L);
    if (floor > 0
        && !returned.containsAll(OutboxRow.ids(upTo(floor, store.read(RowStates.NEW, 0, 1))))) {
      throw new SQLException(
          "a new row has an old id, which delays and can reorder messages; do not restart or cache the sequence of the outbox's ids");
    }
  }

  /** Advances the final id on PostgreSQL, where deleted rows stay until the next vacuum. */
  void poll() throws SQLException {
    if (highestId - finalId < MIN_FINAL_ID_STEP || store.dialect() != Dialect.POSTGRESQL) {
      return;
    }
    List<String> current = store.openWriters();
    openWriters.retainAll(current);
    if (openWriters.isEmpty()) {
      finalId = candidateId;
      candidateId = highestId;
      openWriters.addAll(current);
    }
  }

  static List<OutboxRow> upTo(long id, List<OutboxRow> rows) {
    return rows.stream().takeWhile(row -> row.id() <= id).toList();
  }
}
