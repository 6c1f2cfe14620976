package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueListing;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.TableRow;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Reads two stores completely and finds the first difference, ignoring positions and row versions.
 * Neither store may be written during the comparison. Single-use, blocking and not thread-safe.
 */
@Internal
public final class StoreComparison {

  private static final ReadLimits PAGE = new ReadLimits(1024, 1 << 20);

  private final StoreReads source;
  private final StoreReads target;
  private final CopyListener listener;
  private long total;
  private long done;

  /** Creates a comparison of two stores. */
  public StoreComparison(Storage source, Storage target, CopyListener listener) {
    this((StoreReads) source, target, listener);
  }

  /** Creates a comparison of two read-only views, such as snapshots. */
  public StoreComparison(StoreReads source, StoreReads target, CopyListener listener) {
    this.source = source;
    this.target = target;
    this.listener = listener;
  }

  /**
   * Runs the comparison.
   *
   * @return the amount of data in each store
   * @throws CopyFailure naming the first difference
   */
  public CopyFigures run() {
    total = StoreCopy.totalMessages(source) + StoreCopy.totalHolds(source);
    List<QueueId> queues = sameQueues();
    long messages = 0;
    long messageBytes = 0;
    for (QueueId queue : queues) {
      messages += source.log().bounds(queue).size();
      messageBytes += sameMessages(queue);
    }
    long holds = 0;
    for (HoldKind kind : HoldKind.values()) {
      holds += sameHolds(kind);
    }
    same("the number of holds", source.escrow().counts(), target.escrow().counts());
    long decisions =
        sameAll(
            "decisions",
            PagedScans::decisions,
            (decided, copy) -> same("decision", comparable(decided), comparable(copy)));
    long rows = sameRows();
    return new CopyFigures(queues.size(), messages, messageBytes, holds, decisions, rows);
  }

  private List<QueueId> sameQueues() {
    List<QueueId> expected = QueueListing.all(source.log()).sorted().toList();
    List<QueueId> actual = QueueListing.all(target.log()).sorted().toList();
    same("the number of queues", expected.size(), actual.size());
    for (int i = 0; i < expected.size(); i++) {
      same("queue", expected.get(i), actual.get(i));
    }
    return expected;
  }

  private long sameMessages(QueueId queue) {
    QueueBounds bounds = source.log().bounds(queue);
    same("bounds of " + queue, bounds, target.log().bounds(queue));
    QueueCursor expected = new QueueCursor(source.log(), queue, bounds, PAGE);
    QueueCursor actual = new QueueCursor(target.log(), queue, bounds, PAGE);
    long bytes = 0;
    while (expected.hasNext() && actual.hasNext()) {
      Message message = expected.next();
      if (!sameBytes(message, actual.next())) {
        throw difference(
            "the message at offset " + message.queueOffset() + " of " + queue, message, "another");
      }
      bytes += message.size();
      step();
    }
    return bytes;
  }

  /**
   * Compares all bytes except the position, which lies between the queue offset and the system
   * flag.
   */
  private static boolean sameBytes(Message expected, Message actual) {
    int position = MessageFormat.QUEUE_OFFSET + Long.BYTES;
    int rest = position + Long.BYTES;
    ByteBuffer a = expected.bytes();
    ByteBuffer b = actual.bytes();
    return expected.size() == actual.size()
        && a.slice(0, position).equals(b.slice(0, position))
        && a.slice(rest, expected.size() - rest).equals(b.slice(rest, expected.size() - rest));
  }

  private long sameHolds(HoldKind kind) {
    return sameAll(
        "holds of kind " + kind,
        store -> PagedScans.holds(store, kind),
        (entry, copied) -> {
          same("hold", entry, copied);
          Message message = StoreCopy.held(source, entry).message().stamped(0, 0, 0);
          Message copy = StoreCopy.held(target, entry).message().stamped(0, 0, 0);
          same("the message of hold " + entry.id(), message, copy);
          step();
        });
  }

  private static DecidedHold comparable(DecidedHold decided) {
    return new DecidedHold(decided.id(), StoreCopy.withoutPosition(decided.status()));
  }

  private long sameRows() {
    List<String> tables = StoreCopy.tables(source);
    same("tables", tables, StoreCopy.tables(target));
    long rows = 0;
    for (String table : tables) {
      rows +=
          sameAll(
              "rows in table " + table,
              store -> PagedScans.rows(store, table),
              (row, copy) -> sameRow(table, row, copy));
    }
    return rows;
  }

  private static void sameRow(String table, TableRow row, TableRow copy) {
    same("key in table " + table, row.key(), copy.key());
    if (!row.value().equals(copy.value())) {
      // Values may be secrets, so report only their sizes.
      throw difference(
          "the value of key " + row.key() + " in table " + table,
          row.value().size() + " bytes",
          copy.value().size() + " bytes with different content");
    }
  }

  /** Compares two sequences element by element and returns their length. */
  private <T> long sameAll(
      String subject, Function<StoreReads, Stream<T>> sequence, BiConsumer<T, T> comparison) {
    Iterator<T> expected = sequence.apply(source).iterator();
    Iterator<T> actual = sequence.apply(target).iterator();
    long length = 0;
    while (expected.hasNext() && actual.hasNext()) {
      comparison.accept(expected.next(), actual.next());
      length++;
    }
    same("the presence of further " + subject, expected.hasNext(), actual.hasNext());
    return length;
  }

  private void step() {
    listener.progress(CopyStep.COMPARISON, ++done, total);
  }

  private static void same(String subject, Object expected, Object actual) {
    if (!Objects.equals(expected, actual)) {
      throw difference(subject, expected, actual);
    }
  }

  private static CopyFailure difference(String subject, Object expected, Object actual) {
    return new CopyFailure(
        subject + " differs: the source has " + expected + ", the target has " + actual,
        "Do not use the target. Stop all writes to the source and copy again into a new"
            + " target. If the difference recurs, keep both stores and report a bug.");
  }
}
