package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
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
 * Reads two stores completely and finds the first difference, ignoring positions and row versions. Neither store may be written during the comparison. Single-use, blocking and not thread-safe.
 */
public final class StoreComparison {

  private static final ReadLimits PAGE = new ReadLimits(1024, 1 << 20);

  private final StoreReads source;
  private final StoreReads target;
  private final CopyListener listener;
  private long total;
  private long done;

  /**
   * Creates a comparison of two stores.
   */
  public StoreComparison(Storage source, Storage target, CopyListener listener) {
    this((StoreReads) source, target, listener);
  }

  /**
   * Creates a comparison of two read-only views, such as snapshots.
   */
  public StoreComparison(StoreReads source, StoreReads target, CopyListener listener) {
    this.source = source;
    this.target = target;
    this.listener = listener;
  }

  /**
   * Runs the comparison.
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
    same("counts of holds", source.escrow().counts(), target.escrow().counts());
    long decisions =
        sameAll(
            "decisions",
            Pages::decisions,
            (decided, copy) -> same("decision", comparable(decided), comparable(copy)));
    long rows = sameRows();
    return new CopyFigures(queues.size(), messages, messageBytes, holds, decisions, rows);
  }

  private List<QueueId> sameQueues() {
    List<QueueId> wanted = Pages.queues(source).sorted().toList();
    List<QueueId> found = Pages.queues(target).sorted().toList();
    same("number of queues", wanted.size(), found.size());
    for (int i = 0; i < wanted.size(); i++) {
      same("queue", wanted.get(i), found.get(i));
    }
    return wanted;
  }

  private long sameMessages(QueueId queue) {
    QueueBounds bounds = source.log().bounds(queue);
    same("bounds of " + queue, bounds, target.log().bounds(queue));
    QueueCursor wanted = new QueueCursor(source.log(), queue, bounds, PAGE);
    QueueCursor found = new QueueCursor(target.log(), queue, bounds, PAGE);
    long bytes = 0;
    while (wanted.hasNext() && found.hasNext()) {
      Message message = wanted.next();
      if (!sameBytes(message, found.next())) {
        throw difference(
            "the message at offset " + message.queueOffset() + " of " + queue, message, "another");
      }
      bytes += message.size();
      step();
    }
    return bytes;
  }

  /**
   * Compares all bytes except the position, which lies between the queue offset and the system flag.
   */
  private static boolean sameBytes(Message wanted, Message found) {
    int position = MessageFormat.QUEUE_OFFSET + Long.BYTES;
    int rest = position + Long.BYTES;
    ByteBuffer a = wanted.bytes();
    ByteBuffer b = found.bytes();
    return wanted.size() == found.size()
        && a.slice(0, position).equals(b.slice(0, position))
        && a.slice(rest, wanted.size() - rest).equals(b.slice(rest, wanted.size() - rest));
  }

  private long sameHolds(HoldKind kind) {
    return sameAll(
        "holds of kind " + kind,
        store -> Pages.holds(store, kind),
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
              store -> Pages.rows(store, table),
              (row, copy) -> sameRow(table, row, copy));
    }
    return rows;
  }

  private static void sameRow(String table, TableRow row, TableRow copy) {
    same("key in table " + table, row.key(), copy.key());
    if (!row.value().equals(copy.value())) {
      // Values may be secrets.
      throw difference(
          "the value of key " + row.key() + " in table " + table,
          row.value().size() + " bytes",
          copy.value().size() + " other bytes");
    }
  }

  /**
   * Compares two sequences element by element and returns their length.
   */
  private <T> long sameAll(
      String what, Function<StoreReads, Stream<T>> sequence, BiConsumer<T, T> comparison) {
    Iterator<T> wanted = sequence.apply(source).iterator();
    Iterator<T> found = sequence.apply(target).iterator();
    long length = 0;
    while (wanted.hasNext() && found.hasNext()) {
      comparison.accept(wanted.next(), found.next());
      length++;
    }
    same("more " + what, wanted.hasNext(), found.hasNext());
    return length;
  }

  private void step() {
    listener.progress(CopyStep.COMPARISON, ++done, total);
  }

  private static void same(String what, Object wanted, Object found) {
    if (!Objects.equals(wanted, found)) {
      throw difference(what, wanted, found);
    }
  }

  private static CopyFailure difference(String what, Object wanted, Object found) {
    return new CopyFailure(
        what + " differs: the source has " + wanted + ", the target has " + found,
        "Do not use the target. Copy again into a new one while nothing writes to the source; if"
            + " the difference comes back, keep both and report it.");
  }
}
