package io.escrowmq.outbox;

import io.escrowmq.tables.internal.Sql;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies operators' decisions about rejected rows, one page at a time. After every statement, each
 * blocked row still has an earlier rejected or resolved row of its key. The relay can therefore
 * send rows between two pages, and the next relay continues an interrupted release.
 */
final class RowReleaser {

  private final RowStore store;
  private final RowRouter router;
  private final RelayLease lease;

  /** The pages of resolved rows that follow the current one. */
  private final Deque<List<RowId>> unread = new ArrayDeque<>();

  private final List<OutboxRow> toResend = new ArrayList<>();
  private final List<OutboxRow> toDiscard = new ArrayList<>();

  /** The row that has taken the place of a resolved row with more than a page of blocked rows. */
  private @Nullable OutboxRow successor;

  /** Whether rows may be blocked although no row is rejected, as after a deletion with SQL. */
  private boolean mayHaveOrphans;

  private final Deque<List<RowId>> orphans = new ArrayDeque<>();

  RowReleaser(RowStore store, RowRouter router, RelayLease lease) {
    this.store = store;
    this.router = router;
    this.lease = lease;
  }

  /** Looks for rejected rows and for decisions, unless a release is in progress. */
  void readStates() throws SQLException {
    if (!hasResolved()) {
      // In this order, because an operator may resolve the last rejected row in between.
      boolean rejected = store.hasRows(RowStates.REJECTED);
      boolean resolved = store.hasRows(RowStates.RESOLVED);
      unread.addAll(resolved ? pagesOf(RowStates.RESOLVED) : List.of());
      router.setHasRejected(rejected || resolved);
      mayHaveOrphans = !rejected && !resolved;
    }
  }

  boolean hasResolved() {
    return successor != null || !unread.isEmpty() || !toResend.isEmpty() || !toDiscard.isEmpty();
  }

  /**
   * Releases one page of the blocked rows that wait for no row, and returns false if there are
   * none. The caller routes no rows until then, because new rows would overtake the remaining ones.
   */
  boolean releaseOrphans() throws SQLException {
    if (mayHaveOrphans && orphans.isEmpty()) {
      orphans.addAll(pagesOf(RowStates.BLOCKED));
      mayHaveOrphans = !orphans.isEmpty();
    }
    if (orphans.isEmpty()) {
      return false;
    }
    List<RowId> page = orphans.remove();
    router.move(
        store.readAgain(page, RowStates.BLOCKED, null), RowStates.BLOCKED, RowStates.NEW, null);
    return true;
  }

  /**
   * Releases up to one page of resolved rows and one of blocked rows. Requires {@link
   * #hasResolved}.
   */
  void releaseResolved() throws SQLException {
    OutboxRow first = successor;
    if (first != null) {
      releaseBlocked(
          store.read(RowStates.BLOCKED + first.keyHash(), first.id(), RowStore.MAX_PAGE_ROWS));
      router.move(List.of(first), RowStates.RESOLVED, RowStates.NEW, null);
      return;
    }
    if (toResend.isEmpty() && toDiscard.isEmpty()) {
      readPage();
    }
    List<OutboxRow> resolved = Stream.concat(toResend.stream(), toDiscard.stream()).toList();
    List<OutboxRow> blocked = resolved.isEmpty() ? List.of() : store.readBlockedBy(resolved);
    releaseBlocked(blocked);
    // A full page says nothing about the keys that it lacks.
    Set<Long> keys =
        (successor == null ? resolved : blocked)
            .stream().map(OutboxRow::keyHash).collect(Collectors.toSet());
    store.discard(take(toDiscard, keys), lease);
    router.move(take(toResend, keys), RowStates.RESOLVED, RowStates.NEW, null);
  }

  private void readPage() throws SQLException {
    List<RowId> page = unread.remove();
    toResend.addAll(store.readAgain(page, RowStates.RESOLVED, RowStates.RESEND));
    if (toResend.size() < page.size()) {
      toDiscard.addAll(store.readAgain(page, RowStates.RESOLVED, RowStates.DISCARD));
    }
  }

  /**
   * Makes the rows new. The last row of a full page becomes resolved, and blocks the rest of its
   * key.
   */
  private void releaseBlocked(List<OutboxRow> page) throws SQLException {
    int end = Math.min(page.size(), RowStore.MAX_PAGE_ROWS - 1);
    successor = end < page.size() ? page.get(end) : null;
    router.move(page.subList(0, end), RowStates.BLOCKED, RowStates.NEW, null);
    router.move(
        page.subList(end, page.size()), RowStates.BLOCKED, RowStates.RESOLVED, RowStates.RESEND);
  }

  private static List<OutboxRow> take(List<OutboxRow> rows, Set<Long> keys) {
    List<OutboxRow> taken = rows.stream().filter(row -> keys.contains(row.keyHash())).toList();
    rows.removeIf(row -> keys.contains(row.keyHash()));
    return taken;
  }

  private List<List<RowId>> pagesOf(String prefix) throws SQLException {
    return Sql.parts(store.ids(prefix, 0, RowStore.Filter.ALL), RowStore.MAX_PAGE_ROWS);
  }
}
