package io.escrowmq.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The column {@code messages} of a kept batch, as {@code docs/internals/formats/outbox-tables.md}
 * specifies it.
 *
 * @param layouts for each resized topic, the layout version of the last message to the batch's
 *     broker
 * @param rows with their whole bodies
 */
record BatchContent(Map<String, Integer> layouts, List<OutboxRow> rows) {
  private static final byte VERSION = 1;
  private static final int ROW_HEADER_BYTES = 4 * Long.BYTES + 3 * Integer.BYTES;
  private static final int MAX_BYTES_PER_CHAR = 3;

  byte[] encode() {
    int maxBytes = 1 + 2 * Integer.BYTES;
    for (String topic : layouts.keySet()) {
      maxBytes += 2 * Integer.BYTES + MAX_BYTES_PER_CHAR * topic.length();
    }
    for (OutboxRow row : rows) {
      int chars = row.topic().length() + row.properties().length();
      maxBytes += ROW_HEADER_BYTES + MAX_BYTES_PER_CHAR * chars + row.body().remaining();
    }
    ByteBuffer out = ByteBuffer.allocate(maxBytes).put(VERSION).putInt(layouts.size());
    layouts.forEach((topic, layout) -> putText(out, topic).putInt(layout));
    out.putInt(rows.size());
    for (OutboxRow row : rows) {
      out.putInt(row.body().remaining()).put(row.body().duplicate());
      out.putLong(row.id()).putLong(row.rowId().nonce());
      putText(out, row.topic()).putLong(row.keyHash()).putLong(row.createdAtMs());
      putText(out, row.properties());
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  private static ByteBuffer putText(ByteBuffer out, String text) {
    byte[] bytes = text.getBytes(UTF_8);
    return out.putInt(bytes.length).put(bytes);
  }

  /** Throws {@link IllegalArgumentException} if the bytes are malformed. */
  static BatchContent decode(byte[] encoded) {
    ByteBuffer in = ByteBuffer.wrap(encoded);
    Map<String, Integer> layouts = new TreeMap<>();
    List<OutboxRow> rows = new ArrayList<>();
    try {
      if (in.get() != VERSION) {
        throw unreadable(null);
      }
      for (int left = in.getInt(); left > 0; left--) {
        layouts.put(text(in), in.getInt());
      }
      for (int left = in.getInt(); left > 0; left--) {
        ByteBuffer body = bytes(in);
        RowId id = new RowId(in.getLong(), in.getLong());
        rows.add(
            new OutboxRow(
                id, text(in), in.getLong(), in.getLong(), body.remaining(), text(in), body));
      }
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw unreadable(e);
    }
    if (rows.isEmpty() || in.hasRemaining()) {
      throw unreadable(null);
    }
    return new BatchContent(layouts, rows);
  }

  private static ByteBuffer bytes(ByteBuffer in) {
    int length = in.getInt();
    ByteBuffer bytes = in.slice(in.position(), length);
    in.position(in.position() + length);
    return bytes;
  }

  private static String text(ByteBuffer in) {
    return UTF_8.decode(bytes(in)).toString();
  }

  private static IllegalArgumentException unreadable(@Nullable Exception cause) {
    return new IllegalArgumentException(
        "a row of escrow_outbox_sent has an unknown format; upgrade escrowmq-outbox to the version of the other instances, or delete the damaged row",
        cause);
  }
}
