package io.escrowmq.broker.recovery;

import io.escrowmq.broker.recovery.RecoveryEvents.ListedMessage;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/**
 * Merges the message lists of an event's reports by message id, with one page of each list in
 * memory.
 */
final class MessageListMerge {

  private final PriorityQueue<Head> heads = new PriorityQueue<>(Comparator.comparing(Head::suffix));

  private record Head(Bytes suffix, TableRow row, Iterator<TableRow> rest) {}

  private MessageListMerge() {}

  /** Returns each message once, reading on demand. */
  static Stream<ListedMessage> read(
      ReportIndex index, List<ReportIndex.Details> lists, String afterMessageId) {
    MessageListMerge merge = new MessageListMerge();
    for (ReportIndex.Details list : lists) {
      Optional<Bytes> after =
          afterMessageId.isEmpty()
              ? Optional.empty()
              : Optional.of(RecoveryRows.messageKey(list.id(), afterMessageId));
      merge.advance(index.rows(list, RecoveryRows.MESSAGE, after).iterator());
    }
    return Stream.iterate(merge.nextRows(), rows -> !rows.isEmpty(), _ -> merge.nextRows())
        .flatMap(rows -> mostSpecific(rows).stream());
  }

  /** Several reports can list one message. */
  private static Optional<ListedMessage> mostSpecific(List<TableRow> rows) {
    return rows.stream()
        .map(RecoveryRows::message)
        .max(
            Comparator.comparing((ListedMessage it) -> it.message().reason())
                .thenComparingInt(ListedMessage::shard));
  }

  private List<TableRow> nextRows() {
    List<TableRow> rows = new ArrayList<>();
    Head first = heads.peek();
    while (first != null && !heads.isEmpty() && heads.element().suffix().equals(first.suffix())) {
      Head head = heads.remove();
      rows.add(head.row());
      advance(head.rest());
    }
    return rows;
  }

  private void advance(Iterator<TableRow> rows) {
    if (rows.hasNext()) {
      TableRow row = rows.next();
      heads.add(new Head(RecoveryRows.suffixOf(row), row, rows));
    }
  }
}
