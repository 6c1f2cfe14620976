package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.TableRow;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Streams all holds, decisions or rows of a store, reading pages lazily. Stateless. */
final class PagedScans {

  private static final int PAGE_SIZE = 1000;

  /** The page size for table rows, which is small because each row may take a megabyte. */
  private static final int ROW_PAGE_SIZE = 64;

  private PagedScans() {}

  static Stream<HoldEntry> holds(StoreReads storage, HoldKind kind) {
    return all(
        PAGE_SIZE, after -> storage.escrow().scan(kind, after.map(HoldEntry::id), PAGE_SIZE));
  }

  static Stream<DecidedHold> decisions(StoreReads storage) {
    return all(PAGE_SIZE, after -> storage.escrow().decided(after.map(DecidedHold::id), PAGE_SIZE));
  }

  static Stream<TableRow> rows(StoreReads storage, String table) {
    return all(
        ROW_PAGE_SIZE,
        after ->
            storage.tables().scan(table, Bytes.EMPTY, after.map(TableRow::key), ROW_PAGE_SIZE));
  }

  private static <T> Stream<T> all(int size, Function<Optional<T>, List<T>> read) {
    return Stream.iterate(
            read.apply(Optional.empty()),
            page -> !page.isEmpty(),
            page -> page.size() < size ? List.of() : read.apply(Optional.of(page.getLast())))
        .flatMap(List::stream);
  }
}
