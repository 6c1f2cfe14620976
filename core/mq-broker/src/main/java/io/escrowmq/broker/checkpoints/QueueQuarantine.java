package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.checkpoints.QuarantineRules.Outcome;
import io.escrowmq.broker.checkpoints.QuarantineRules.Verdict;
import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.filter.ReplayGate;
import io.escrowmq.broker.recovery.QuarantineRow;
import io.escrowmq.broker.recovery.QuarantineRow.State;
import io.escrowmq.broker.recovery.QuarantinedMessage.Reason;
import io.escrowmq.broker.recovery.QueueQuarantineRow;
import io.escrowmq.broker.recovery.QueueQuarantineRow.ReleasePass;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.RecoveryReport;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The messages that one group has quarantined in one queue. The group's offset passes a quarantined
 * message, so that other messages continue. A release returns the group to the message, and the
 * group then skips the messages that it has finished. Not thread-safe; blocks. After an exception
 * the object must be replaced, because the store may differ from it.
 */
final class QueueQuarantine {

  private static final String MESSAGE_DELETED =
      "A quarantined message was deleted from its topic before its release. Send it again from the sender's records.";
  private static final String GROUP_DELETED =
      "The group was deleted while it had quarantined messages of this period. Compare them with its database.";
  private static final String DEBIT_RETURNED =
      "A message of this period was discarded, and its sender's database has the transaction again. Send it again from the sender's records.";

  private final Storage storage;
  private final TimeSource time;
  private final RecoveryLog recovery;
  private final ReplayTracker replays;
  private final QuarantineRules rules;
  private final QuarantineTransitions transitions;
  private final String group;
  private final QueueId queue;

  private QueueQuarantineRow summary;
  private boolean stored;
  private boolean passBegun;
  private boolean passIgnored;

  /**
   * The result of a read.
   *
   * @param limit the first offset to wait at
   * @param skipTo the reader passes all messages below this offset
   */
  record Result(long limit, long skipTo, Set<Long> withheld) {}

  QueueQuarantine(
      Storage storage,
      TimeSource time,
      RecoveryLog recovery,
      ReplayTracker replays,
      QuarantineRules rules,
      QueueQuarantineRow summary,
      boolean stored) {
    this.storage = storage;
    this.time = time;
    this.recovery = recovery;
    this.replays = replays;
    this.rules = rules;
    this.transitions = new QuarantineTransitions(time, recovery);
    this.group = summary.group();
    this.queue = summary.queue();
    this.summary = summary;
    this.stored = stored;
    if (summary.firstBlocking() != QueueQuarantineRow.NONE) {
      rowsFrom(summary.firstBlocking()).forEach(transitions::onRecorded);
    }
  }

  QueueId queue() {
    return queue;
  }

  boolean hasRows() {
    return stored;
  }

  boolean hasHeldMessages() {
    return summary.firstHeld() != QueueQuarantineRow.NONE;
  }

  /** Decides on the messages of a read that began at an offset. */
  Result screen(long fromOffset, List<Message> messages, MessageFilter filter) {
    if (awaitsReturn()) {
      if (fromOffset > passStart()) {
        // A reader that has not returned could overtake the released messages.
        passIgnored = true;
        return new Result(fromOffset, 0, Set.of());
      }
      passBegun = true;
    }
    long finishedBelow = finishedBelow();
    Set<Long> withheld = new HashSet<>();
    List<Message> open = open(messages, finishedBelow, withheld);
    long end = messages.getLast().queueOffset() + 1;
    if (open.isEmpty() && end < finishedBelow) {
      return new Result(ReplayGate.NO_LIMIT, firstReleased(end, finishedBelow), withheld);
    }
    long limit = ReplayGate.NO_LIMIT;
    for (int from = 0;
        from < open.size() && limit == ReplayGate.NO_LIMIT;
        from += QuarantineBatch.MAX_MESSAGES) {
      List<Message> part =
          open.subList(from, Math.min(open.size(), from + QuarantineBatch.MAX_MESSAGES));
      limit = decide(part, filter, withheld);
    }
    return new Result(limit, 0, withheld);
  }

  /** Decides on a message that the group has received before. */
  Result screenRedelivery(Message message) {
    Set<Long> withheld = new HashSet<>();
    long limit = decide(open(List.of(message), 0, withheld), MessageFilter.all(), withheld);
    return new Result(limit, 0, withheld);
  }

  /** Returns the offset of a range's first released message, or else the range's end. */
  private long firstReleased(long fromOffset, long endOffset) {
    return rowsFrom(fromOffset)
        .takeWhile(it -> it.offset() < endOffset)
        .filter(it -> it.state() == State.RELEASED)
        .findFirst()
        .map(QuarantineRow::offset)
        .orElse(endOffset);
  }

  /** Returns the messages that need a verdict, and adds the offsets of the others to a set. */
  private List<Message> open(List<Message> messages, long finishedBelow, Set<Long> withheld) {
    Map<Long, State> states = new HashMap<>();
    if (stored) {
      long last = messages.getLast().queueOffset();
      QuarantineRow.pages(
              storage.tables(),
              group,
              queue,
              messages.getFirst().queueOffset(),
              messages.size() + 1)
          .flatMap(List::stream)
          .takeWhile(it -> it.offset() <= last)
          .forEach(it -> states.put(it.offset(), it.state()));
    }
    List<Message> open = new ArrayList<>();
    for (Message message : messages) {
      State state = states.getOrDefault(message.queueOffset(), State.DELIVERED);
      if (state == State.DELIVERED
          ? message.queueOffset() >= finishedBelow
          : state == State.RELEASED) {
        open.add(message);
      } else {
        withheld.add(message.queueOffset());
      }
    }
    return open;
  }

  /** Stores the records of the messages to withhold, and returns the offset to wait at. */
  private long decide(List<Message> messages, MessageFilter filter, Set<Long> withheld) {
    Optional<RecoveryId> replay = replays.reportOf(group, queue);
    List<QuarantineRow> rows =
        messages.stream().map(it -> transitions.rowOf(group, it, replay)).toList();
    List<Verdict> verdicts =
        rules.verdictsOn(rows.stream().map(QuarantineRow::message).toList(), false);
    QuarantineBatch batch = new QuarantineBatch(recovery.replays());
    long limit = ReplayGate.NO_LIMIT;
    int decided = 0;
    for (; decided < rows.size() && limit == ReplayGate.NO_LIMIT; decided++) {
      Message message = messages.get(decided);
      QuarantineRow next = transitions.apply(verdicts.get(decided), rows.get(decided));
      if (verdicts.get(decided) == Outcome.UNDECIDED) {
        limit = filter.matches(message) ? message.queueOffset() : limit;
      } else if (next.state() != State.RELEASED && filter.matches(message)) {
        withheld.add(message.queueOffset());
        batch.replace(null, next);
        transitions.onRecorded(next);
        batch.addAll(change(summary.including(next)));
      }
    }
    List<Message> passed = messages.subList(0, decided);
    replay
        .flatMap(recovery::report)
        .filter(it -> it.kind() == RecoveryKind.RECEIVER_REWOUND)
        .ifPresent(it -> batch.addAll(countUnchecked(it, passed, verdicts, filter)));
    batch.write(storage);
    return limit;
  }

  private List<Mutation> countUnchecked(
      RecoveryReport report, List<Message> messages, List<Verdict> verdicts, MessageFilter filter) {
    List<Long> offsets = new ArrayList<>();
    for (int i = 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      if (verdicts.get(i) == Outcome.DELIVER_UNCHECKED
          && message.storeTimeMs() <= report.noticedAtMs()
          && filter.matches(message)) {
        offsets.add(message.queueOffset());
      }
    }
    return recovery.replays().unchecked(report.id(), group, queue, offsets);
  }

  /**
   * Decides again on all undelivered messages, after the facts have changed.
   *
   * @param beforeRelease receives the first released message, and must return the group to it
   */
  void reconsider(Consumer<QuarantineRow> beforeRelease) {
    transitions.clear();
    QueueQuarantineRow remaining = QueueQuarantineRow.empty(group, queue);
    boolean released = false;
    for (Iterator<List<QuarantineRow>> pages = pages(0).iterator(); pages.hasNext(); ) {
      List<QuarantineRow> page = pages.next();
      List<QuarantineRow> rows =
          page.stream()
              .filter(it -> it.state() == State.HELD || it.state() == State.SENT_AGAIN)
              .toList();
      List<Verdict> verdicts =
          rules.verdictsOn(rows.stream().map(QuarantineRow::message).toList(), true);
      QuarantineBatch batch = new QuarantineBatch(recovery.replays());
      for (int i = 0; i < rows.size(); i++) {
        QuarantineRow row = rows.get(i);
        QuarantineRow next = transitions.apply(verdicts.get(i), row);
        if (next.state() == State.RELEASED) {
          if (!released) {
            beforeRelease.accept(row);
          }
          released = true;
          batch.addAll(reportIfDeleted(row));
        }
        if (!next.equals(row)) {
          batch.replace(row, next);
          batch.addAll(change(summary.including(next)));
        }
        transitions.onRecorded(next);
        remaining = remaining.including(next);
      }
      reportReturnedDebits(page, batch);
      batch.write(storage);
    }
    StoreWrites.inChunks(storage, change(remaining.withPass(summary.pass())));
  }

  /** A discard is final, so a person must send the message again. */
  private void reportReturnedDebits(List<QuarantineRow> rows, QuarantineBatch batch) {
    for (QuarantineRow row : rows) {
      if (row.state() == State.DISCARDED
          && row.message().reason() == Reason.NO_TRANSACTION
          && rules.hasReturned(row.message())) {
        batch.addAll(recovery.unrepaired(row, DEBIT_RETURNED));
        batch.replace(row, row.discardedWithDebit(time.nowMs()));
      }
    }
  }

  /** Retention keeps quarantined messages, but not against a topic's own limits or its deletion. */
  private List<Mutation> reportIfDeleted(QuarantineRow row) {
    return row.offset() < firstStoredOffset()
        ? recovery.unrepaired(row, MESSAGE_DELETED)
        : List.of();
  }

  /** Returns the rows of a return from the committed offset to a released message. */
  List<Mutation> beginPass(long fromOffset, long committed) {
    return setPass(fromOffset, Math.max(committed, finishedBelow()));
  }

  /**
   * Prepares the return of a restored database to a checkpoint. Returns the offset to read from,
   * which lies before the released messages that the database may lack.
   *
   * @param rows receives the changes that must be written with the reset
   */
  long beforeReturn(long checkpointOffset, long deliveredAfterMs, List<Mutation> rows) {
    update(
        checkpointOffset,
        it -> it.state() == State.DELIVERED && it.changedAtMs() > deliveredAfterMs,
        (row, batch) -> {
          batch.addAll(reportIfDeleted(row));
          batch.replace(row, row.withState(State.RELEASED, time.nowMs()));
        });
    long first = firstReleased(firstStoredOffset(), checkpointOffset);
    rows.addAll(setPass(first, checkpointOffset));
    return first;
  }

  private List<Mutation> setPass(long fromOffset, long finishedBelow) {
    passBegun = false;
    passIgnored = false;
    long resetCount = replays.resetsOf(group).apply(queue).count();
    return change(
        summary.withPass(
            Optional.of(new ReleasePass(fromOffset, finishedBelow, resetCount, false))));
  }

  /** Returns the offset below which the group has finished all but the released messages, or 0. */
  long finishedBelow() {
    return replays.finishedBelow(summary);
  }

  /**
   * Whether the group was returned to released messages, and no consumer has followed yet. A return
   * to the end of the queue has no message that could show this, and none to overtake.
   */
  boolean awaitsReturn() {
    return !passBegun
        && summary
            .pass()
            .filter(it ->
                !it.begun() && it.resetCount() == replays.resetsOf(group).apply(queue).count())
            .isPresent()
        && passStart() < storage.log().bounds(queue).max();
  }

  private long passStart() {
    return Math.max(summary.pass().map(ReleasePass::fromOffset).orElse(0L), firstStoredOffset());
  }

  private long firstStoredOffset() {
    return storage.log().bounds(queue).min();
  }

  /**
   * Stores the progress of the release pass. Returns the offset to which the group must be returned
   * again, because a late commit or a consumer has ignored the reset.
   */
  OptionalLong updatePass(LongSupplier committed) {
    if (summary.pass().isEmpty()) {
      return OptionalLong.empty();
    }
    if (awaitsReturn()) {
      boolean ignored = passIgnored || committed.getAsLong() > passStart();
      passIgnored = false;
      return ignored ? OptionalLong.of(passStart()) : OptionalLong.empty();
    }
    Optional<ReleasePass> running = summary.pass().filter(_ -> replays.isReplaying(group, queue));
    if (running.isEmpty()) {
      update(
          committed.getAsLong(),
          it -> it.state() == State.RELEASED,
          (row, batch) -> batch.replace(row, row.withState(State.DELIVERED, time.nowMs())));
    }
    StoreWrites.inChunks(storage, change(summary.withPass(running.map(ReleasePass::asBegun))));
    return OptionalLong.empty();
  }

  /** Deletes the settled records of deleted messages, which no replay can meet again. */
  void deleteSettledBefore(long timeMs) {
    update(
        firstStoredOffset(),
        it -> it.state() != State.HELD && it.changedAtMs() < timeMs,
        (row, batch) -> batch.delete(row));
    deleteSummaryIfEmpty();
  }

  /** Deletes the records of a deleted group, and reports the messages that it has not received. */
  void deleteAll() {
    update(
        Long.MAX_VALUE,
        _ -> true,
        (row, batch) -> {
          if (row.state() == State.HELD) {
            batch.addAll(recovery.unrepaired(row, GROUP_DELETED));
          }
          batch.delete(row);
        });
    deleteSummaryIfEmpty();
  }

  private void deleteSummaryIfEmpty() {
    if (pages(0).findAny().isEmpty()) {
      StoreWrites.atomic(storage, summary.delete());
      summary = QueueQuarantineRow.empty(group, queue);
      stored = false;
    }
  }

  /** Changes the selected records below an offset, with one write for each page. */
  private void update(
      long endOffset,
      Predicate<QuarantineRow> selected,
      BiConsumer<QuarantineRow, QuarantineBatch> change) {
    pages(0)
        .takeWhile(page -> page.getFirst().offset() < endOffset)
        .forEach(page -> {
          QuarantineBatch batch = new QuarantineBatch(recovery.replays());
          page.stream()
              .filter(it -> it.offset() < endOffset && selected.test(it))
              .forEach(it -> change.accept(it, batch));
          batch.write(storage);
        });
  }

  /** Takes a summary, and returns the mutation that the caller must write. */
  private List<Mutation> change(QueueQuarantineRow next) {
    if (stored && next.equals(summary)) {
      return List.of();
    }
    summary = next;
    stored = true;
    return List.of(next.put());
  }

  private Stream<QuarantineRow> rowsFrom(long offset) {
    return pages(offset).flatMap(List::stream);
  }

  private Stream<List<QuarantineRow>> pages(long fromOffset) {
    return QuarantineRow.pages(
        storage.tables(), group, queue, fromOffset, QuarantineBatch.MAX_MESSAGES);
  }
}
