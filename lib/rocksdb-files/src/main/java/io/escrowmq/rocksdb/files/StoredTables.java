package io.escrowmq.rocksdb.files;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Stores table rows in their own column family. The key is {@link RowKeys#row}; the value is an
 * int64 version followed by the row's value. Thread-safe.
 */
public record StoredTables<F extends Enum<F>>(ColumnFamilyHandles<F> database, F rows)
    implements Tables {

  @Override
  public Optional<TableRow> get(String table, Bytes key) {
    byte[] value = database.get(rows, RowKeys.row(table, key));
    return value == null ? Optional.empty() : Optional.of(decode(key, value));
  }

  @Override
  public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
    int nameBytes = RowKeys.row(table, Bytes.EMPTY).length;
    byte[] wanted = RowKeys.row(table, prefix);
    byte[] from =
        after
            .filter(last -> last.compareTo(prefix) >= 0)
            .map(last -> RowKeys.after(RowKeys.row(table, last)))
            .orElse(wanted);
    List<TableRow> found = new ArrayList<>();
    database.scan(
        rows,
        from,
        RowKeys.afterPrefix(wanted),
        (key, value) -> {
          if (found.size() < limit) {
            found.add(decode(Bytes.wrap(Arrays.copyOfRange(key, nameBytes, key.length)), value));
          }
          return found.size() < limit;
        });
    return found;
  }

  @Override
  public List<String> names() {
    List<String> names = new ArrayList<>();
    Optional<String> next = tableFrom(new byte[0]);
    while (next.isPresent()) {
      names.add(next.get());
      next = tableFrom(RowKeys.afterPrefix(RowKeys.row(next.get(), Bytes.EMPTY)));
    }
    return names;
  }

  private Optional<String> tableFrom(byte[] from) {
    List<String> found = new ArrayList<>(1);
    database.scan(
        rows,
        from,
        (key, value) -> {
          found.add(RowKeys.tableOf(key));
          return false;
        });
    return found.stream().findFirst();
  }

  public static byte[] encode(long version, Bytes value) {
    byte[] bytes = value.toArray();
    return ByteBuffer.allocate(Long.BYTES + bytes.length).putLong(version).put(bytes).array();
  }

  public static TableRow decode(Bytes key, byte[] stored) {
    long version = ByteBuffer.wrap(stored).getLong();
    Bytes value = Bytes.wrap(Arrays.copyOfRange(stored, Long.BYTES, stored.length));
    return new TableRow(key, value, version);
  }
}
