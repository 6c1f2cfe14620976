package io.escrowmq.storage.jdbc.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;

/**
 * Sends rows in the binary format of PostgreSQL's {@code COPY ... FROM STDIN} (see its
 * documentation, "File Formats, Binary Format"). This costs the database less than arrays, and
 * needs one buffer instead of an array per column.
 */
public final class CopyRows {

  private static final byte[] SIGNATURE = {'P', 'G', 'C', 'O', 'P', 'Y', '\n', -1, '\r', '\n', 0};
  private static final int ROW_BYTES = 512;

  /** The size of the largest fixed-size value, including its length field. */
  private static final int FIXED_BYTES = Integer.BYTES + 2 * Long.BYTES;

  private static final int NULL = -1;
  private static final short END = -1;

  private ByteBuffer bytes;

  private CopyRows(int rows) {
    this.bytes = ByteBuffer.allocate(rows * ROW_BYTES);
  }

  /**
   * Sends the rows with a binary {@code copy} from standard input, and returns the number of rows
   * that arrived.
   */
  public static int execute(Connection connection, String sql, List<@Nullable Object[]> rows)
      throws SQLException {
    CopyRows copy = new CopyRows(rows.size());
    copy.ensureCapacity(SIGNATURE.length).put(SIGNATURE);
    // No flags and no header extension.
    copy.ensureCapacity(FIXED_BYTES).putInt(0).putInt(0);
    rows.forEach(copy::addRow);
    copy.ensureCapacity(FIXED_BYTES).putShort(END);
    CopyIn in = connection.unwrap(PGConnection.class).getCopyAPI().copyIn(sql);
    try {
      in.writeToCopy(copy.bytes.array(), 0, copy.bytes.position());
      return Math.toIntExact(in.endCopy());
    } finally {
      if (in.isActive()) {
        in.cancelCopy();
      }
    }
  }

  private void addRow(@Nullable Object[] values) {
    ensureCapacity(FIXED_BYTES).putShort((short) values.length);
    for (Object value : values) {
      ByteBuffer buffer = ensureCapacity(FIXED_BYTES);
      switch (value) {
        case null -> buffer.putInt(NULL);
        case Integer number -> buffer.putInt(Integer.BYTES).putInt(number);
        case Long number -> buffer.putInt(Long.BYTES).putLong(number);
        case UUID id ->
            buffer
                .putInt(2 * Long.BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits());
        case String text -> addSized(text.getBytes(UTF_8));
        case byte[] raw -> addSized(raw);
        default ->
            throw new IllegalArgumentException("unsupported column value of " + value.getClass());
      }
    }
  }

  private void addSized(byte[] value) {
    ensureCapacity(Integer.BYTES + value.length).putInt(value.length).put(value);
  }

  /** Returns the buffer, grown if necessary to fit the given number of bytes. */
  private ByteBuffer ensureCapacity(int more) {
    if (bytes.remaining() < more) {
      int size = Math.max(2 * bytes.capacity(), bytes.position() + more);
      bytes = ByteBuffer.allocate(size).put(bytes.flip());
    }
    return bytes;
  }
}
