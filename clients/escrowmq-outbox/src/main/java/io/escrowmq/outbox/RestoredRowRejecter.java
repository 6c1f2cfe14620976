package io.escrowmq.outbox;

import io.escrowmq.outbox.RowStore.Filter;
import io.escrowmq.tables.internal.Sql;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leaves the rows of a restored database to an operator, if they may have been sent longer ago than
 * inboxes are sure to remember. A repetition of such a row could take effect twice.
 */
final class RestoredRowRejecter {
  private static final Logger log = LoggerFactory.getLogger(RestoredRowRejecter.class);

  /** Brokers recognize the text before the semicolon. */
  private static final String REASON =
      "may have been delivered before the restore; discard the message if its receivers have processed it, and otherwise resend it";

  private static final long MAX_CLOCK_SKEW_MS = Duration.ofHours(1).toMillis();

  private final RowStore store;
  private final RelayLease lease;
  private final RelayContext context;

  RestoredRowRejecter(RowStore store, RelayLease lease, RelayContext context) {
    this.store = store;
    this.lease = lease;
    this.context = context;
  }

  /**
   * Rejects the rows, and returns whether there were any. A row was sent neither before its
   * creation nor outside the lost period. Idempotent.
   *
   * @param lostFromMs the time of the last batch that the database knows; 0 if there is none
   * @param lostToMs the time of the broker's last batch; 0 if it is unknown
   * @param keepMs the table's time for sent batches, which inboxes outlast by an outage
   */
  boolean rejectIfTooOld(long lostFromMs, long lostToMs, long keepMs) throws SQLException {
    long rememberedFromMs = context.wallClockMs() - keepMs - KeptBatchStore.MAX_OUTAGE_MS;
    if (lostFromMs >= rememberedFromMs) {
      return false;
    }
    int rows =
        rejectCreatedBefore(
            lostToMs == 0
                ? rememberedFromMs
                : Math.min(rememberedFromMs, lostToMs + MAX_CLOCK_SKEW_MS));
    if (rows > 0) {
      log.warn(
          "outbox {}: {} messages of an old backup are rejected, because receivers may have processed and forgotten them; see docs/operating/recovery.md",
          context.name(),
          rows);
    }
    return rows > 0;
  }

  /** Covers all states, because the lost period may have ended any wait. */
  private int rejectCreatedBefore(long timeMs) throws SQLException {
    Filter undecided =
        (_, values) -> {
          values.addAll(List.of(timeMs, REASON, RowStates.DISCARD));
          return " and created_at_ms < ? and (reason is null or reason not in (?, ?))";
        };
    int rejected = 0;
    List<RowId> ids;
    do {
      ids = store.ids("", 0, undecided);
      for (List<RowId> page : Sql.parts(ids, RowStore.MAX_PAGE_ROWS)) {
        List<OutboxRow> rows = store.readAgain(page, "%", null);
        RowStore.requireAll(page.size(), rows.size());
        store.move(rows, "%", RowStates.REJECTED, REASON, lease);
      }
      rejected += ids.size();
    } while (ids.size() == RowStore.MAX_LISTED_IDS);
    return rejected;
  }
}
