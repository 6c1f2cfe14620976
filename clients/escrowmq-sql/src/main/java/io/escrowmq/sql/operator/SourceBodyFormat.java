package io.escrowmq.sql.operator;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.table.MessageReader;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.internal.ReadAheadFormat;

/**
 * The format in which a topic is read for a table that has no metadata columns. A value is a
 * message's body, or the {@link Row} of its columns if another thread has parsed the body.
 */
record SourceBodyFormat(MessageReader reader) implements Format<Object>, ReadAheadFormat<Object> {

  @Override
  public byte[] encode(Object body) {
    return (byte[]) body;
  }

  @Override
  public Object decode(byte[] body) {
    return body;
  }

  @Override
  public Object decodeAhead(byte[] body) {
    return reader.parseBody(body);
  }

  /**
   * Returns the table's row. Computed columns are evaluated here and not on the read-ahead thread,
   * because they may call the application's Java functions.
   */
  Row toRow(Object value) {
    return reader.read(value instanceof Row parsed ? parsed : reader.parseBody((byte[]) value));
  }
}
