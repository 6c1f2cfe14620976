package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads a whole table page by page. */
public final class TableScan {

  private static final int PAGE_SIZE = 1000;

  private TableScan() {}

  public static List<TableRow> all(Tables tables, String table) {
    return all(tables, table, Bytes.EMPTY);
  }

  public static List<TableRow> all(Tables tables, String table, Bytes prefix) {
    return rows(tables, table, prefix, Optional.empty(), PAGE_SIZE).toList();
  }

  /** Returns the rows after a key. Later pages are read on demand. */
  public static Stream<TableRow> rows(
      Tables tables, String table, Bytes prefix, Optional<Bytes> after, int pageSize) {
    return pages(tables, table, prefix, after, pageSize).flatMap(List::stream);
  }

  /** Returns the non-empty pages of rows after a key. Later pages are read on demand. */
  public static Stream<List<TableRow>> pages(
      Tables tables, String table, Bytes prefix, Optional<Bytes> after, int pageSize) {
    return Stream.iterate(
        tables.scan(table, prefix, after, pageSize),
        page -> !page.isEmpty(),
        page ->
            page.size() < pageSize
                ? List.of()
                : tables.scan(table, prefix, Optional.of(page.getLast().key()), pageSize));
  }
}
