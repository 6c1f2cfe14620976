package io.escrowmq.broker.streams;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamLimits;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Builds one response with state rows. Row sizes are unknown until the rows are read, so the reader
 * starts with small batches and enlarges them while the rows are small. Blocks.
 */
final class StateReader {
  private static final int MIN_BATCH_ROWS = 32;
  private static final int MAX_BATCH_ROWS = 512;

  private final Tables tables;
  private final byte[] prefix;
  private final List<ReadState.Page> pages = new ArrayList<>();
  private long bytes;
  private int rows;

  StateReader(Tables tables, String application) {
    this.tables = tables;
    this.prefix = StreamTables.prefix(application).toArray();
  }

  ReadState.Answer answer(ReadState request) {
    List<ReadState.Range> ranges = request.ranges();
    if (ranges.size() > ReadState.MAX_RANGES
        || request.owned().size() > Layout.PARTITIONS
        || ranges.stream()
            .anyMatch(it ->
                Math.max(it.prefix().length, it.after().length) > StreamLimits.ROW_KEY_BYTES)) {
      throw new StreamRejectedException(
          "a request may read at most %s ranges of %s partitions, with keys of up to %s bytes"
              .formatted(ReadState.MAX_RANGES, Layout.PARTITIONS, StreamLimits.ROW_KEY_BYTES),
          "Send a smaller request.");
    }
    while (pages.size() < ranges.size() && !isFull()) {
      List<ReadState.Range> rest = ranges.subList(pages.size(), ranges.size());
      if (rest.getFirst().isOneRow()) {
        singleRows(rest.stream().takeWhile(ReadState.Range::isOneRow).limit(batchSize()).toList());
      } else {
        range(rest.getFirst());
      }
    }
    return new ReadState.Answer(pages);
  }

  private boolean isFull() {
    return bytes >= ReadState.MAX_BYTES || rows >= ReadState.MAX_RESPONSE_ROWS;
  }

  private int batchSize() {
    int seen = rows + pages.size();
    return bytes > 4_096L * seen
        ? MIN_BATCH_ROWS
        : Math.clamp(2L * seen, MIN_BATCH_ROWS, MAX_BATCH_ROWS);
  }

  private void singleRows(List<ReadState.Range> ranges) {
    List<Bytes> keys =
        ranges.stream().map(it -> StreamTables.stateKey(prefix, it.prefix())).toList();
    Map<Bytes, TableRow> found = tables.getAll(StreamTables.STATE, keys);
    for (int i = 0; i < keys.size() && !isFull(); i++) {
      TableRow row = found.get(keys.get(i));
      pages.add(new ReadState.Page(row == null ? List.of() : List.of(counted(row)), false));
    }
  }

  private void range(ReadState.Range range) {
    Bytes keyPrefix = StreamTables.stateKey(prefix, range.prefix());
    Optional<Bytes> after =
        Optional.of(range.after())
            .filter(it -> it.length > 0)
            .map(it -> StreamTables.stateKey(prefix, it));
    List<ReadState.Row> found = new ArrayList<>();
    boolean more = true;
    while (more && found.size() < range.most() && !isFull()) {
      int limit = Math.min(batchSize(), range.most() - found.size());
      List<TableRow> page = tables.scan(StreamTables.STATE, keyPrefix, after, limit);
      more = page.size() == limit;
      for (TableRow row : page) {
        if (isFull()) {
          more = true;
          break;
        }
        found.add(counted(row));
        after = Optional.of(row.key());
      }
    }
    pages.add(new ReadState.Page(found, more));
  }

  private ReadState.Row counted(TableRow row) {
    byte[] key = row.key().toArray();
    rows++;
    bytes += key.length + row.value().size();
    return new ReadState.Row(
        Arrays.copyOfRange(key, prefix.length, key.length), row.value().toArray());
  }
}
