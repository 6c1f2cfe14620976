package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.TableRow;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Streams all queues, holds, decisions or rows of a store, reading pages lazily. Stateless.
 */
final class Pages {

  private static final int PAGE = 1000;

  /** Rows may be a megabyte each. */
  private static final int ROWS_PAGE = 64;

  private Pages() {}

  static Stream<QueueId> queues(StoreReads storage) {
    return all(PAGE, after -> storage.log().queues(after, PAGE));
  }

  static Stream<HoldEntry> holds(StoreReads storage, HoldKind kind) {
    return all(PAGE, after -> storage.escrow().scan(kind, after.map(HoldEntry::id), PAGE));
  }

  static Stream<DecidedHold> decisions(StoreReads storage) {
    return all(PAGE, after -> storage.escrow().decided(after.map(DecidedHold::id), PAGE));
  }

  static Stream<TableRow> rows(StoreReads storage, String table) {
    return all(
        ROWS_PAGE,
        after -> storage.tables().scan(table, Bytes.EMPTY, after.map(TableRow::key), ROWS_PAGE));
  }

  private static <T> Stream<T> all(int size, Function<Optional<T>, List<T>> read) {
    return Stream.iterate(
            read.apply(Optional.empty()),
            page -> !page.isEmpty(),
            page -> page.size() < size ? List.of() : read.apply(Optional.of(page.getLast())))
        .flatMap(List::stream);
  }
}
