package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_ROW;

import io.escrowmq.database.store.KeyRanges;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ignite.table.Tuple;

/**
 * Reads the rows of {@code mq_row}.
 *
 * @param foreign whether another server may be writing the rows
 */
record IgniteTables(StoreReader reader, boolean foreign) implements Tables {

  private static final String SELECT = "select /*+ force_index(mq_row_order) */ ";
  private static final String ORDER =
      " and version > 0 order by store, table_name, row_key limit ?";

  @Override
  public Optional<TableRow> get(String table, Bytes key) {
    return reader.get(MQ_ROW, table, key.toArray()).map(IgniteTables::row);
  }

  @Override
  public Map<Bytes, TableRow> getAll(String table, List<Bytes> keys) {
    catchUp();
    return reader
        .getAll(
            MQ_ROW,
            keys.stream()
                .distinct()
                .map(key -> MQ_ROW.key(reader.store(), table, key.toArray()))
                .toList())
        .stream()
        .map(IgniteTables::row)
        .collect(Collectors.toMap(TableRow::key, row -> row));
  }

  @Override
  public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
    catchUp();
    Optional<Bytes> cursor = after.filter(key -> key.compareTo(prefix) >= 0);
    String select =
        SELECT
            + "row_key, row_value, version from mq_row where store = ? and table_name = ? and row_key "
            + (cursor.isPresent() ? "> ?" : ">= ?");
    byte[] from = cursor.orElse(prefix).toArray();
    List<Tuple> rows =
        KeyRanges.successor(prefix)
            .map(end ->
                reader.query(
                    MQ_ROW, select + " and row_key < ?" + ORDER, table, from, end.toArray(), limit))
            .orElseGet(() -> reader.query(MQ_ROW, select + ORDER, table, from, limit));
    return rows.stream().map(IgniteTables::row).toList();
  }

  /** Uses one query for each name, because a {@code distinct} would read every row. */
  @Override
  public List<String> names() {
    catchUp();
    return Stream.iterate(nameAfter(""), Optional::isPresent, name -> name.flatMap(this::nameAfter))
        .flatMap(Optional::stream)
        .toList();
  }

  private Optional<String> nameAfter(String table) {
    return reader
        .query(
            MQ_ROW,
            SELECT + "table_name from mq_row where store = ? and table_name > ?" + ORDER,
            table,
            1)
        .stream()
        .findFirst()
        .map(row -> row.stringValue(0));
  }

  private void catchUp() {
    if (foreign) {
      reader.catchUp();
    }
  }

  static TableRow row(Tuple row) {
    return new TableRow(
        Bytes.wrap(row.bytesValue("row_key")),
        Bytes.wrap(row.bytesValue("row_value")),
        row.longValue("version"));
  }

  static void write(RowChanges changes, String table, TableRow row) {
    changes
        .upsert(MQ_ROW, table, row.key().toArray())
        .set("row_value", row.value().toArray())
        .set("version", row.version());
  }
}
