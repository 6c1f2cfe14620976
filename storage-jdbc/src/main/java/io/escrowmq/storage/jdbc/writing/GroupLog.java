package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.database.StoreTakenOverException;
import io.escrowmq.storage.jdbc.rows.BoundStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.jdbi.v3.core.Handle;

/**
 * The table {@code mq_group}, which has one numbered row for each group commit, with the store's
 * counters after that commit. The table also fences former owners: each transaction inserts the row
 * with the next number, so a writer that does not know the newest row cannot commit.
 *
 * <p>Rows are inserted and later deleted, but never updated: a row that every commit updates gets
 * slower without bound while an old snapshot prevents the database from removing its old versions.
 *
 * <p>A row is inserted only if it follows the newest row. The primary key alone would miss two
 * cases: a former owner that paused for so long that the row with its next number has been deleted
 * again, and a writer whose tables were replaced by a backup.
 */
record GroupLog(Handle handle, SqlDialect dialect) {

  /**
   * The epoch that marks the store as unowned: in the table's initial row, and in the row with
   * which an owner releases the store.
   */
  static final long NO_OWNER = 0;

  /** The SQLSTATE that {@code newest()} reports if {@code mq_group} is empty. */
  static final String NO_DATA = "02000";

  /** The minimum number of rows that are kept. */
  private static final int MIN_KEPT_ROWS = 1_000;

  /**
   * Older rows are deleted in steps of this size, because a large step would delay the group that
   * performs it.
   */
  private static final int TRIM_STEP = 32;

  private static final String READ =
      "select group_no, epoch, last_position, last_version, last_queue_id, store_ms,"
          + " visible_messages, visible_bytes, holds from mq_group order by group_no desc"
          + " fetch first 1 rows only";
  private static final String WRITE_IF_NEXT =
      "insert into mq_group (group_no, epoch, last_position, last_version, last_queue_id, store_ms,"
          + " visible_messages, visible_bytes, holds) select next_no, ?, ?, ?, ?, ?, ?, ?, ?"
          + " from (%s) g where next_no = ?";

  /**
   * Deletes old rows. The lower bound keeps the database from scanning rows that were deleted
   * earlier.
   */
  private static final String TRIM = "delete from mq_group where group_no > ? and group_no <= ?";

  /** The newest row, and the epoch of the session that wrote it. */
  record Newest(long epoch, StoreCounters counters) {

    long number() {
      return counters.lastGroup;
    }

    /**
     * Returns an epoch that is higher than all previous ones. If the row has no owner, the previous
     * epoch is unknown, and the row's number serves instead: an epoch never exceeds the number of
     * its first row.
     */
    long nextEpoch() {
      return (epoch == NO_OWNER ? number() : epoch) + 1;
    }
  }

  Newest newest() throws SQLException {
    return handle
        .select(READ)
        .map((row, _) -> read(row))
        .findFirst()
        .orElseThrow(() -> new SQLException("table mq_group is unexpectedly empty", NO_DATA));
  }

  private static Newest read(ResultSet row) throws SQLException {
    StoreCounters counters = new StoreCounters();
    counters.lastGroup = row.getLong("group_no");
    counters.lastPosition = row.getLong("last_position");
    counters.lastVersion = row.getLong("last_version");
    counters.lastQueueId = row.getInt("last_queue_id");
    counters.storeMs = row.getLong("store_ms");
    counters.visibleMessages = row.getLong("visible_messages");
    counters.visibleBytes = row.getLong("visible_bytes");
    counters.holds = row.getLong("holds");
    return new Newest(row.getLong("epoch"), counters);
  }

  /**
   * Inserts the row with the number {@code counters.lastGroup}. Throws {@link
   * StoreTakenOverException} unless that number directly follows the newest row's.
   */
  void add(long epoch, StoreCounters counters) throws SQLException {
    if (!insert(epoch, counters)) {
      throw new StoreTakenOverException(
          "group " + counters.lastGroup + " cannot be written with epoch " + epoch);
    }
    trim(counters);
  }

  /** Returns the insert of {@link #add}, which changes no row if the number is not the next. */
  BoundStatement insertion(long epoch, StoreCounters counters) {
    return BoundStatement.of(
        WRITE_IF_NEXT.replace("%s", dialect.nextGroupNumber()),
        epoch,
        counters.lastPosition,
        counters.lastVersion,
        counters.lastQueueId,
        counters.storeMs,
        counters.visibleMessages,
        counters.visibleBytes,
        counters.holds,
        counters.lastGroup);
  }

  /** Deletes old rows if that is due in this group. */
  void trim(StoreCounters counters) {
    if (counters.lastGroup % TRIM_STEP == 0) {
      handle.execute(
          TRIM, counters.lastGroup - MIN_KEPT_ROWS - TRIM_STEP, counters.lastGroup - MIN_KEPT_ROWS);
    }
  }

  private boolean insert(long epoch, StoreCounters counters) throws SQLException {
    try {
      return dialect.executeTogether(handle, List.of(insertion(epoch, counters)))[0] == 1;
    } catch (SQLException e) {
      if (SqlFailure.isDuplicate(e)) {
        return false;
      }
      throw e;
    }
  }
}
