package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.checkpoints.HoldRules.Hold;
import io.escrowmq.broker.checkpoints.HoldRules.Outcome;
import io.escrowmq.broker.checkpoints.HoldRules.Verdict;
import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.filter.ReplayGate;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.recovery.HeldDelivery;
import io.escrowmq.broker.recovery.HeldDelivery.Reason;
import io.escrowmq.broker.recovery.HoldRow;
import io.escrowmq.broker.recovery.HoldRow.State;
import io.escrowmq.broker.recovery.QueueHoldRow;
import io.escrowmq.broker.recovery.QueueHoldRow.ReleasePass;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The messages that one group holds in one queue. The group's offset passes a held message, so that
 * other messages continue. A release returns the group to the message, and the group then skips the
 * messages that it has finished. Not thread-safe; blocks. After an exception the object must be
 * replaced, because the store may differ from it.
 */
final class QueueHolds {

  private static final String DELETED =
      "A held message was deleted from its topic before its release. Send it again from the sender's records.";

  private final Storage storage;
  private final TimeSource time;
  private final RecoveryLog recovery;
  private final ReplayTracker replays;
  private final Function<List<HeldDelivery>, HoldRules> rules;
  private final String group;
  private final QueueId queue;

  /** For each ordering hash, the first message that later ones wait for. */
  private final Map<Long, Blocker> blockers = new HashMap<>();

  private QueueHoldRow summary;
  private boolean stored;
  private boolean passBegun;
  private boolean passIgnored;

  private record Blocker(long offset, RecoveryId report) {}

  /** The result of a read: the first offset to wait at, and the offsets to omit. */
  record Result(long limit, Set<Long> withheld) {}

  QueueHolds(
      Storage storage,
      TimeSource time,
      RecoveryLog recovery,
      ReplayTracker replays,
      Function<List<HeldDelivery>, HoldRules> rules,
      QueueHoldRow summary,
      boolean stored) {
    this.storage = storage;
    this.time = time;
    this.recovery = recovery;
    this.replays = replays;
    this.rules = rules;
    this.group = summary.group();
    this.queue = summary.queue();
    this.summary = summary;
    this.stored = stored;
    if (summary.firstBlocking() != QueueHoldRow.NONE) {
      pages(summary.firstBlocking()).flatMap(List::stream).forEach(this::noteBlocker);
    }
  }

  QueueId queue() {
    return queue;
  }

  boolean hasRows() {
    return stored;
  }

  boolean hasHeldMessages() {
    return summary.firstHeld() != QueueHoldRow.NONE;
  }

  /** Decides on the messages of a read that began at an offset. */
  Result screen(long fromOffset, List<Message> messages, MessageFilter filter) {
    if (awaitsReturn()) {
      if (fromOffset > Math.max(passStart(), storage.log().bounds(queue).min())) {
        // A reader that has not returned could overtake the released messages.
        passIgnored = true;
        return new Result(fromOffset, Set.of());
      }
      passBegun = true;
    }
    long finishedBelow = finishedBelow();
    Set<Long> withheld = new HashSet<>();
    long limit = ReplayGate.NO_LIMIT;
    for (int from = 0;
        from < messages.size() && limit == ReplayGate.NO_LIMIT;
        from += HoldBatch.MAX_MESSAGES) {
      List<Message> part =
          messages.subList(from, Math.min(messages.size(), from + HoldBatch.MAX_MESSAGES));
      limit = decide(open(part, finishedBelow, withheld), filter, withheld);
    }
    return new Result(limit, withheld);
  }

  /** Whether a message that the group has received before must be held. */
  boolean holdsRedelivery(Message message) {
    Set<Long> withheld = new HashSet<>();
    long _ = decide(open(List.of(message), 0, withheld), MessageFilter.all(), withheld);
    return !withheld.isEmpty();
  }

  /** Returns the messages that need a verdict, and adds the offsets of the others to a set. */
  private List<Message> open(List<Message> messages, long finishedBelow, Set<Long> withheld) {
    Map<Long, State> states = new HashMap<>();
    if (stored) {
      long last = messages.getLast().queueOffset();
      HoldRow.pages(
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
      State state = states.get(message.queueOffset());
      if (state == null ? message.queueOffset() >= finishedBelow : state == State.RELEASED) {
        open.add(message);
      } else {
        withheld.add(message.queueOffset());
      }
    }
    return open;
  }

  /** Stores the records of the messages to withhold, and returns the offset to wait at. */
  private long decide(List<Message> messages, MessageFilter filter, Set<Long> withheld) {
    List<HoldRow> rows = messages.stream().map(this::rowOf).toList();
    HoldRules facts = rules.apply(rows.stream().map(HoldRow::message).toList());
    HoldBatch batch = new HoldBatch(recovery.replays());
    List<Message> unchecked = new ArrayList<>();
    long limit = ReplayGate.NO_LIMIT;
    for (int i = 0; i < rows.size() && limit == ReplayGate.NO_LIMIT; i++) {
      Message message = messages.get(i);
      Verdict verdict = facts.verdictOn(rows.get(i).message());
      HoldRow next = apply(verdict, rows.get(i));
      if (verdict == Outcome.DELIVER_UNCHECKED) {
        unchecked.add(message);
      }
      if (verdict == Outcome.UNDECIDED) {
        limit = filter.matches(message) ? message.queueOffset() : limit;
      } else if (next.state() != State.RELEASED && filter.matches(message)) {
        withheld.add(message.queueOffset());
        batch.replace(null, next);
        noteBlocker(next);
        batch.addAll(change(summary.including(next)));
      }
    }
    batch.addAll(count(unchecked, filter));
    batch.write(storage);
    return limit;
  }

  /** Returns the row of a message that nothing holds so far. */
  private HoldRow rowOf(Message message) {
    String topic = OriginalReference.topicOf(message).orElse(message.topic());
    return new HoldRow(
        State.RELEASED,
        new HeldDelivery(
            group,
            message.uniqueKey().orElse(""),
            topic,
            message.property(MessageProperties.KEYS).orElse(""),
            queue,
            message.queueOffset(),
            message.storeTimeMs(),
            BatchStamp.textOf(message),
            Reason.KEY_ORDER),
        message
            .property(PropertyNames.ORDERING_KEY)
            .map(key -> ByteBuffer.wrap(HashFunctions.sha256(topic + " " + key)).getLong() | 1)
            .orElse(HoldRow.UNORDERED),
        replays.reportOf(group, queue).stream().toList(),
        time.nowMs());
  }

  private List<Mutation> count(List<Message> unchecked, MessageFilter filter) {
    return replays
        .reportOf(group, queue)
        .flatMap(recovery::report)
        .filter(it -> it.kind() == RecoveryKind.RECEIVER_REWOUND)
        .map(report ->
            recovery
                .replays()
                .unchecked(
                    report.id(),
                    group,
                    queue,
                    unchecked.stream()
                        .filter(
                            it -> it.storeTimeMs() <= report.noticedAtMs() && filter.matches(it))
                        .map(Message::queueOffset)
                        .toList()))
        .orElse(List.of());
  }

  private HoldRow apply(Verdict verdict, HoldRow row) {
    return switch (verdict) {
      case Hold(Reason reason, RecoveryId report) -> held(row, reason, report);
      case Outcome.DELIVER, Outcome.DELIVER_UNCHECKED -> {
        Blocker blocker = blockers.get(row.orderingHash());
        yield blocker != null && blocker.offset() < row.offset()
            ? held(row, Reason.KEY_ORDER, blocker.report())
            : changed(row, State.RELEASED, row.message().reason(), row.reports());
      }
      case Outcome.UNDECIDED -> row;
      case Outcome.DISCARD -> changed(row, State.DISCARDED, row.message().reason(), row.reports());
      case Outcome.SENT_AGAIN ->
          changed(row, State.SENT_AGAIN, Reason.NO_TRANSACTION, row.reports());
    };
  }

  /** A message appears in the event of its cause, and in that of the replay that has met it. */
  private HoldRow held(HoldRow row, Reason reason, RecoveryId cause) {
    RecoveryId existing =
        recovery.report(cause).isPresent()
            ? cause
            : recovery.open(RecoveryKind.RECEIVER_REWOUND, group, cause.text(), 0, time.nowMs());
    Stream<RecoveryId> replay =
        row.reports().stream()
            .filter(id ->
                recovery
                    .report(id)
                    .filter(it -> it.kind() == RecoveryKind.RECEIVER_REWOUND)
                    .isPresent())
            .limit(1);
    return changed(
        row, State.HELD, reason, Stream.concat(Stream.of(existing), replay).distinct().toList());
  }

  private HoldRow changed(HoldRow row, State state, Reason reason, List<RecoveryId> reports) {
    return state == row.state() && reason == row.message().reason() && reports.equals(row.reports())
        ? row
        : new HoldRow(
            state, row.message().withReason(reason), row.orderingHash(), reports, time.nowMs());
  }

  private void noteBlocker(HoldRow row) {
    if (row.blocksKey()) {
      blockers.merge(
          row.orderingHash(),
          new Blocker(row.offset(), row.reports().getFirst()),
          (a, b) -> a.offset() < b.offset() ? a : b);
    }
  }

  /**
   * Decides again on all undelivered messages, after the facts have changed.
   *
   * @param beforeRelease receives the first released message, and must return the group to it
   */
  void reconsider(Consumer<HoldRow> beforeRelease) {
    blockers.clear();
    QueueHoldRow remaining = QueueHoldRow.empty(group, queue);
    boolean released = false;
    for (Iterator<List<HoldRow>> pages = pages(0).iterator(); pages.hasNext(); ) {
      List<HoldRow> rows =
          pages.next().stream()
              .filter(it -> it.state() == State.HELD || it.state() == State.SENT_AGAIN)
              .toList();
      HoldRules facts = rules.apply(rows.stream().map(HoldRow::message).toList());
      HoldBatch batch = new HoldBatch(recovery.replays());
      for (HoldRow row : rows) {
        HoldRow next = apply(facts.verdictOn(row.message()), row);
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
        noteBlocker(next);
        remaining = remaining.including(next);
      }
      batch.write(storage);
    }
    StoreWrites.inChunks(storage, change(remaining.withPass(summary.pass())));
  }

  /** Retention keeps held messages, but not against a topic's own limits or its deletion. */
  private List<Mutation> reportIfDeleted(HoldRow row) {
    if (row.offset() >= storage.log().bounds(queue).min()) {
      return List.of();
    }
    HeldDelivery it = row.message();
    return recovery.unrepaired(
        row.reports().getFirst(),
        new UnrepairedPeriod("group " + group, it.storedAtMs(), it.storedAtMs(), DELETED));
  }

  /** Returns the rows of a return from the committed offset to a released message. */
  List<Mutation> beginPass(long fromOffset, long committed) {
    return setPass(fromOffset, Math.max(committed, finishedBelow()));
  }

  /**
   * Prepares the return of a restored database to a checkpoint. Returns the offset to read from,
   * which lies before the messages that were released after the checkpoint.
   *
   * @param rows receives the changes, which must be written with the reset
   */
  long beforeReturn(long checkpointOffset, long releasedAfterMs, List<Mutation> rows) {
    List<HoldRow> released =
        pages(0)
            .flatMap(List::stream)
            .takeWhile(it -> it.offset() < checkpointOffset)
            .filter(it -> it.state() == State.RELEASED && it.changedAtMs() > releasedAfterMs)
            .limit(1)
            .toList();
    if (released.isEmpty()) {
      rows.addAll(change(summary.withPass(Optional.empty())));
      return checkpointOffset;
    }
    long first = Math.max(released.getFirst().offset(), storage.log().bounds(queue).min());
    rows.addAll(reportIfDeleted(released.getFirst()));
    rows.addAll(setPass(Math.min(first, checkpointOffset), checkpointOffset));
    return Math.min(first, checkpointOffset);
  }

  private List<Mutation> setPass(long fromOffset, long finishedBelow) {
    passBegun = false;
    passIgnored = false;
    long resetCount = replays.resetsOf(group).apply(queue).count();
    return change(
        summary.withPass(
            Optional.of(new ReleasePass(fromOffset, finishedBelow, resetCount, false))));
  }

  /** An operator's later reset repeats the finished messages too. */
  private long finishedBelow() {
    return summary
        .pass()
        .map(it ->
            replays
                .resetsOf(group)
                .apply(queue)
                .lowestSince(new GroupPositions.Position(it.finishedBelow(), it.resetCount())))
        .orElse(0L);
  }

  /** Whether the group was returned to released messages, and no consumer has followed yet. */
  boolean awaitsReturn() {
    return !passBegun
        && summary
            .pass()
            .filter(it ->
                !it.begun() && it.resetCount() == replays.resetsOf(group).apply(queue).count())
            .isPresent();
  }

  private long passStart() {
    return summary.pass().map(ReleasePass::fromOffset).orElse(0L);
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
      long start = Math.max(passStart(), storage.log().bounds(queue).min());
      boolean ignored = passIgnored || committed.getAsLong() > start;
      passIgnored = false;
      return ignored ? OptionalLong.of(start) : OptionalLong.empty();
    }
    StoreWrites.inChunks(
        storage,
        change(
            summary.withPass(
                summary
                    .pass()
                    .filter(_ -> replays.isReplaying(group, queue))
                    .map(it ->
                        new ReleasePass(
                            it.fromOffset(), it.finishedBelow(), it.resetCount(), true)))));
    return OptionalLong.empty();
  }

  /** Deletes the settled records of deleted messages, which no replay can meet again. */
  void deleteSettledBefore(long timeMs) {
    delete(
        storage.log().bounds(queue).min(),
        it -> it.state() != State.HELD && it.changedAtMs() < timeMs);
  }

  /** Deletes the matching records below an offset, and the summary with the last one. */
  void delete(long endOffset, Predicate<HoldRow> obsolete) {
    pages(0)
        .takeWhile(page -> page.getFirst().offset() < endOffset)
        .forEach(page -> {
          HoldBatch batch = new HoldBatch(recovery.replays());
          page.stream()
              .filter(it -> it.offset() < endOffset)
              .filter(obsolete)
              .forEach(batch::delete);
          batch.write(storage);
        });
    if (pages(0).findAny().isEmpty()) {
      StoreWrites.atomic(storage, summary.delete());
      summary = QueueHoldRow.empty(group, queue);
      stored = false;
    }
  }

  /** Takes a summary, and returns the mutation that the caller must write. */
  private List<Mutation> change(QueueHoldRow next) {
    if (stored && next.equals(summary)) {
      return List.of();
    }
    summary = next;
    stored = true;
    return List.of(next.put());
  }

  private Stream<List<HoldRow>> pages(long fromOffset) {
    return HoldRow.pages(storage.tables(), group, queue, fromOffset, HoldBatch.MAX_MESSAGES);
  }
}
