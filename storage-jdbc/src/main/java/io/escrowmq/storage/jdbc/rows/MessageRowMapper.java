package io.escrowmq.storage.jdbc.rows;

import io.escrowmq.database.store.rows.MessageRow;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.rows.RecordAssembler;
import io.escrowmq.database.store.rows.RecordAssembler.Stamp;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jdbi.v3.core.mapper.RowMapper;

/** Reads messages from the rows of one query. Not thread-safe. */
public final class MessageRowMapper {

  /** The {@link #COLUMNS} before the body. */
  public static final String HEADER_COLUMNS =
      "size_bytes, born_ms, born_host, store_host, flag, system_flag, reconsume_times,"
          + " prepared_offset, properties, body_crc, exact";

  /**
   * The columns that {@link #read} expects, in this order, from the column index {@code first} on.
   * The body comes last.
   */
  public static final String COLUMNS = HEADER_COLUMNS + ", body";

  /** The columns of {@code mq_message m} that {@link #stamped} expects. */
  public static final String STAMPED =
      "m.queue_id, m.queue_offset, m.position, m.store_ms, m." + COLUMNS.replace(", ", ", m.");

  private static final int WIDTH = 12;

  private final RecordAssembler assembler = new RecordAssembler();

  /** Returns a mapper for one query that reads messages of any queue from {@link #STAMPED}. */
  public static RowMapper<Message> stamped(QueueHeadCache queueHeadCache) {
    MessageRowMapper mapper = new MessageRowMapper();
    return (row, _) -> {
      int id = row.getInt(1);
      QueueId queue =
          queueHeadCache
              .name(id)
              .orElseThrow(() -> new SQLException("a message refers to the unknown queue " + id));
      return mapper.read(row, 5, queue, stamp(row, 2));
    };
  }

  /**
   * Returns the row's message, with the queue offset, position and store time of the stamp.
   *
   * @param first the index of the first of {@link #COLUMNS}
   * @throws SQLException if the row is inconsistent
   */
  public Message read(ResultSet row, int first, QueueId queue, Stamp stamp) throws SQLException {
    MessageRow.Fields fields =
        new MessageRow.Fields(
            row.getInt(first),
            row.getLong(first + 1),
            row.getString(first + 2),
            row.getString(first + 3),
            row.getInt(first + 4),
            row.getInt(first + 5),
            row.getInt(first + 6),
            row.getLong(first + 7),
            row.getString(first + 8),
            row.getInt(first + 9));
    try {
      return assembler.assemble(
          queue, fields, row.getBytes(first + WIDTH - 1), row.getBytes(first + WIDTH - 2), stamp);
    } catch (IllegalArgumentException e) {
      throw new SQLException(e.getMessage(), e);
    }
  }

  /** Reads a stamp from three columns, starting at the given index. */
  public static Stamp stamp(ResultSet row, int first) throws SQLException {
    return new Stamp(row.getLong(first), row.getLong(first + 1), row.getLong(first + 2));
  }
}
