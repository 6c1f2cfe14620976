package io.escrowmq.storage.jdbc.database;

import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.QueueId;
import java.sql.ResultSet;
import java.sql.SQLException;

/** Reads the rows of holds and decisions. */
public final class HoldRowMapper {

  private HoldRowMapper() {}

  /** Reads a row of {@code mq_hold} without its message. */
  public static HoldEntry entry(ResultSet row, QueueHeadCache queueHeadCache) throws SQLException {
    int id = row.getInt("queue_id");
    QueueId queue =
        queueHeadCache
            .name(id)
            .orElseThrow(() -> new SQLException("a hold refers to the unknown queue " + id));
    return new HoldEntry(
        HoldIdCodec.read(row, "hold_id"),
        queue,
        HoldKind.ofCode(row.getInt("kind")),
        row.getLong("held_at_ms"),
        row.getLong("wake_at_ms"),
        Bytes.wrap(row.getBytes("attributes")));
  }

  /** Reads a row of {@code mq_decision}. */
  public static HoldStatus decision(ResultSet row) throws SQLException {
    return new HoldStatus(
        row.getInt("state") == StoredDecisions.RELEASED
            ? HoldStatus.State.RELEASED
            : HoldStatus.State.DISCARDED,
        row.getLong("queue_offset"),
        row.getLong("position"),
        row.getLong("decided_ms"));
  }
}
