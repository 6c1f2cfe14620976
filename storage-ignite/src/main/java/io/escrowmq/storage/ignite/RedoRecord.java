package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.ignite.table.Tuple;
import org.jspecify.annotations.Nullable;
import org.msgpack.core.MessageBufferPacker;
import org.msgpack.core.MessagePack;
import org.msgpack.core.MessagePackException;
import org.msgpack.core.MessagePacker;
import org.msgpack.core.MessageUnpacker;

/**
 * Encodes the changes of a group, including its row of {@code mq_store}, as two MessagePack maps
 * from the name of a table to an array of rows. The first map has the upserted rows, and the second
 * the deleted keys.
 *
 * <p>A row maps columns to values. The first use of a column in each of the two maps has its name,
 * and later uses have the index of that name. An {@code int} is an array of one number, to
 * distinguish it from a {@code bigint}.
 */
final class RedoRecord {

  private RedoRecord() {}

  static byte[] encode(RowChanges changes) {
    try (MessageBufferPacker out = MessagePack.newDefaultBufferPacker()) {
      writeTables(out, changes.upserts());
      writeTables(out, changes.deletes());
      return out.toByteArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static RowChanges decode(String store, byte[] record) {
    RowChanges changes = new RowChanges(store);
    try (MessageUnpacker in = MessagePack.newDefaultUnpacker(record)) {
      readTables(in, changes.upserts());
      readTables(in, changes.deletes());
      return changes;
    } catch (IOException
        | MessagePackException
        | IllegalArgumentException
        | IndexOutOfBoundsException e) {
      throw new StorageException.Corrupt(
          "mq_redo has a damaged redo record for the store " + store, e);
    }
  }

  private static void writeTables(MessagePacker out, Map<IgniteTable, List<Tuple>> tables)
      throws IOException {
    Map<String, Integer> columns = new HashMap<>();
    out.packMapHeader(tables.size());
    for (Map.Entry<IgniteTable, List<Tuple>> table : tables.entrySet()) {
      out.packString(table.getKey().name()).packArrayHeader(table.getValue().size());
      for (Tuple row : table.getValue()) {
        out.packMapHeader(row.columnCount());
        for (int i = 0; i < row.columnCount(); i++) {
          Integer known = columns.putIfAbsent(row.columnName(i), columns.size());
          var _ = known == null ? out.packString(row.columnName(i)) : out.packInt(known);
          writeValue(out, row.value(i));
        }
      }
    }
  }

  private static void readTables(MessageUnpacker in, Map<IgniteTable, List<Tuple>> tables)
      throws IOException {
    List<String> columns = new ArrayList<>();
    for (int tablesLeft = in.unpackMapHeader(); tablesLeft > 0; tablesLeft--) {
      List<Tuple> rows = new ArrayList<>();
      tables.put(IgniteTable.valueOf(in.unpackString()), rows);
      for (int rowsLeft = in.unpackArrayHeader(); rowsLeft > 0; rowsLeft--) {
        rows.add(Tuple.create());
        for (int columnsLeft = in.unpackMapHeader(); columnsLeft > 0; columnsLeft--) {
          rows.getLast().set(readColumn(in, columns), readValue(in));
        }
      }
    }
  }

  private static String readColumn(MessageUnpacker in, List<String> known) throws IOException {
    if (in.getNextFormat().getValueType().isIntegerType()) {
      return known.get(in.unpackInt());
    }
    known.add(in.unpackString());
    return known.getLast();
  }

  private static void writeValue(MessagePacker out, @Nullable Object value) throws IOException {
    switch (value) {
      case null -> out.packNil();
      case Integer number -> out.packArrayHeader(1).packInt(number);
      case Long number -> out.packLong(number);
      case String text -> out.packString(text);
      case byte[] bytes -> out.packBinaryHeader(bytes.length).writePayload(bytes);
      default -> throw new IllegalArgumentException("unsupported column type: " + value.getClass());
    }
  }

  private static @Nullable Object readValue(MessageUnpacker in) throws IOException {
    if (in.tryUnpackNil()) {
      return null;
    }
    return switch (in.getNextFormat().getValueType()) {
      case INTEGER -> in.unpackLong();
      case STRING -> in.unpackString();
      case BINARY ->
          in.readPayload(Objects.checkIndex(in.unpackBinaryHeader(), WriteBatch.MAX_BYTES + 1));
      default -> {
        int _ = in.unpackArrayHeader();
        yield in.unpackInt();
      }
    };
  }
}
