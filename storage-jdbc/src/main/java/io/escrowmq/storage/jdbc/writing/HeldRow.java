package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.jdbc.database.HoldIdCodec;
import io.escrowmq.storage.jdbc.rows.MessageRow;
import io.escrowmq.storage.jdbc.rows.QueueHeadCache;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A held message during a group commit. The hashes are needed to index the message when it is
 * released. {@code message} is null if the message is already in the database.
 */
public record HeldRow(
    HoldEntry entry, int sizeBytes, Supplier<Set<Long>> hashes, @Nullable MessageRow message) {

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
}
