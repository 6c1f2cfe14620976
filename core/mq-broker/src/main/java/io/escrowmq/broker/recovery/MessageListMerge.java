package io.escrowmq.broker.recovery;

import io.escrowmq.broker.recovery.RecoveryEvents.ListedHold;
import io.escrowmq.broker.recovery.RecoveryEvents.ListedMessage;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Merges the message lists of an event's reports by message, with one page of each list in memory.
 */
final class MessageListMerge {

  private final PriorityQueue<Head> heads =
      new PriorityQueue<>(Comparator.comparing(Head::message));
  private final Function<TableRow, Bytes> messageOf;

  private record Head(Bytes message, TableRow row, Iterator<TableRow> rest) {}

  private MessageListMerge(Function<TableRow, Bytes> messageOf) {
    this.messageOf = messageOf;
  }

  /** Returns each message that needs a person once, reading on demand. */
  static Stream<ListedMessage> read(
      ReportIndex index, List<ReportIndex.Details> lists, String afterMessageId) {
    return new MessageListMerge(RecoveryRows::suffixOf)
        .merge(index, lists, RecoveryRows.MESSAGE, afterMessageId, RecoveryRows::messageKey)
        .flatMap(rows -> mostSpecific(rows).stream());
  }

  /**
   * Returns the quarantined copies of each message of a group, such as an original and its retry.
   *
   * @param after a {@link RecoveryRows#heldMessageOf}; empty to begin with the first message
   */
  static Stream<List<ListedHold>> readHeld(
      ReportIndex index, List<ReportIndex.Details> lists, String after) {
    return new MessageListMerge(RecoveryRows::heldMessageOf)
        .merge(index, lists, RecoveryRows.HELD, after, RecoveryRows::keyAfterHeld)
        .map(rows -> rows.stream().map(RecoveryRows::held).toList());
  }

  private Stream<List<TableRow>> merge(
      ReportIndex index,
      List<ReportIndex.Details> lists,
      char type,
      String after,
      BiFunction<RecoveryId, String, Bytes> keyOf) {
    Optional<String> start = Optional.of(after).filter(it -> !it.isEmpty());
    lists.forEach(list ->
        advance(index.rows(list, type, start.map(it -> keyOf.apply(list.id(), it))).iterator()));
    return Stream.iterate(nextRows(), rows -> !rows.isEmpty(), _ -> nextRows());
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
    while (first != null && !heads.isEmpty() && heads.element().message().equals(first.message())) {
      Head head = heads.remove();
      rows.add(head.row());
      advance(head.rest());
    }
    return rows;
  }

  private void advance(Iterator<TableRow> rows) {
    if (rows.hasNext()) {
      TableRow row = rows.next();
      heads.add(new Head(messageOf.apply(row), row, rows));
    }
  }
}
