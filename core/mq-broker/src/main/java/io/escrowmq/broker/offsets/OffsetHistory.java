package io.escrowmq.broker.offsets;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Records how each group has moved through each queue, because an offset alone does not show that a
 * message was consumed. All rows are in memory. A changed row joins the next batch that writes the
 * group's offset, so reading causes no write of its own. Thread-safe; blocks only where stated.
 */
public final class OffsetHistory {

  private static final String TABLE = "offset-history";
  private static final long UNKNOWN = -1;

  /**
   * The history of one group in one queue.
   *
   * @param readUntil the end of the reads since the broker's start or the last reset
   * @param stored whether the store has these ranges
   */
  private record QueueHistory(EvidenceRanges ranges, long readUntil, boolean stored) {

    static final QueueHistory EMPTY = new QueueHistory(EvidenceRanges.EMPTY, UNKNOWN, true);

    QueueHistory with(EvidenceRanges changed) {
      return changed.equals(ranges) ? this : new QueueHistory(changed, readUntil, false);
    }

    QueueHistory until(long offset) {
      return new QueueHistory(ranges, offset, stored);
    }

    QueueHistory skipTo(long offset) {
      return readUntil == UNKNOWN ? this : until(Math.max(readUntil, offset));
    }

    QueueHistory jumpTo(long offset) {
      return readUntil == UNKNOWN || offset <= readUntil
          ? this
          : with(ranges.with(
                  List.of(new OffsetRange(readUntil, offset)), new RangeEvidence.Unread()))
              .until(offset);
    }

    QueueHistory read(OffsetRange range, RangeEvidence.Read read) {
      QueueHistory next = ranges.has(range, read) ? this : with(ranges.withRead(range, read));
      return next.until(Math.max(readUntil, range.to()));
    }
  }

  /** Rows for the caller's batch, and the action to run once the batch is applied. */
  public record Change(List<Mutation> rows, Runnable onApplied) {

    private static final Change NONE = new Change(List.of(), () -> {});
  }

  private final Storage storage;
  private final Map<OffsetKey, QueueHistory> queues = new ConcurrentHashMap<>();
  private final Set<OffsetKey> starting = ConcurrentHashMap.newKeySet();
  private volatile BiFunction<String, QueueId, Optional<LongPredicate>> replaySkips =
      (_, _) -> Optional.empty();

  /** Loads the rows. Blocks. */
  OffsetHistory(Storage storage) {
    this.storage = storage;
    for (TableRow row : TableScan.all(storage.tables(), TABLE)) {
      queues.put(
          OffsetKey.of(row),
          new QueueHistory(EvidenceRanges.decode(row.value().toArray()), UNKNOWN, true));
    }
  }

  /** Returns the evidence for an offset that the group has passed. */
  public RangeEvidence at(String group, QueueId queue, long offset) {
    return get(new OffsetKey(group, queue)).ranges().at(offset);
  }

  /** Whether the group has read past the offset since the broker's start and the last reset. */
  public boolean hasRead(String group, QueueId queue, long offset) {
    return offset < get(new OffsetKey(group, queue)).readUntil();
  }

  /** Returns the end of the backlog that the group skipped at its start, or 0. */
  public long skippedUntil(String group, QueueId queue) {
    return get(new OffsetKey(group, queue)).ranges().skippedUntil();
  }

  /** Records that a group without a start position starts at the offset. */
  void onStart(OffsetKey key, long offset) {
    List<OffsetRange> backlog = List.of(new OffsetRange(0, offset));
    update(
        key,
        it ->
            it.ranges().starts().isEmpty()
                ? it.with(it.ranges().with(backlog, new RangeEvidence.BeforeStart()))
                : it);
  }

  /** Takes the first read for the start, because a new group's client chooses the offset. */
  void expectStart(OffsetKey key) {
    starting.add(key);
  }

  /** Sets the source of the offsets that a group's reads of a queue pass without a delivery. */
  public void setReplaySkips(BiFunction<String, QueueId, Optional<LongPredicate>> source) {
    replaySkips = source;
  }

  /** Like {@link #onRead}. A pop passes no unread message, because its cursor is stored. */
  public void onPop(String group, QueueId queue, long from, long to, RangeEvidence.Read read) {
    onPopProgress(group, queue, from);
    onRead(group, queue, from, to, read);
  }

  /**
   * Keeps the evidence below an offset that POP has reached, possibly before the broker's start.
   */
  public void onPopProgress(String group, QueueId queue, long offset) {
    OffsetKey key = new OffsetKey(group, queue);
    if (get(key).readUntil() < offset) {
      queues.computeIfPresent(key, (_, it) -> it.skipTo(offset));
    }
  }

  /** Records that a consumer receives the matching messages of a range. May block in a replay. */
  public void onRead(String group, QueueId queue, long from, long to, RangeEvidence.Read read) {
    OffsetKey key = new OffsetKey(group, queue);
    if (starting.remove(key)) {
      onStart(key, from);
    }
    Optional<LongPredicate> skips = replaySkips.apply(group, queue);
    long start = from;
    for (long offset = from; skips.isPresent() && offset < to; offset++) {
      if (skips.get().test(offset)) {
        recordRead(key, start, offset, read);
        long next = offset + 1;
        update(key, it -> it.until(Math.max(it.readUntil(), next)));
        start = next;
      }
    }
    recordRead(key, start, to, read);
  }

  private void recordRead(OffsetKey key, long from, long to, RangeEvidence.Read read) {
    if (from < to) {
      update(key, it -> it.jumpTo(from).read(new OffsetRange(from, to), read));
    }
  }

  /** Records a commit, which may pass messages that no consumer has read. */
  void onCommit(OffsetKey key, long offset) {
    queues.computeIfPresent(key, (_, it) -> it.jumpTo(offset));
  }

  /**
   * Prepares for a commit that may come from a tool: without a read since the broker's start, only
   * the messages below the previous offset count as read. May block.
   */
  void beforeExplicitCommit(OffsetKey key, LongSupplier previousOffset) {
    if (queues.containsKey(key) && get(key).readUntil() == UNKNOWN) {
      long previous = previousOffset.getAsLong();
      update(key, it -> it.until(Math.max(it.readUntil(), previous)));
    }
  }

  /** Returns the queue's row, unless the row is stored. */
  public Change pending(String group, QueueId queue) {
    OffsetKey key = new OffsetKey(group, queue);
    QueueHistory history = get(key);
    return history.stored()
        ? Change.NONE
        : new Change(
            List.of(put(key, history.ranges())),
            () ->
                queues.computeIfPresent(
                    key,
                    (_, it) ->
                        new QueueHistory(
                            it.ranges(), it.readUntil(), it.ranges().equals(history.ranges()))));
  }

  /**
   * Returns the change that marks ranges as skipped. The row is written again with the next offset,
   * because a concurrent batch may overwrite the row.
   */
  public Change skip(
      String group, QueueId queue, Collection<OffsetRange> ranges, RangeEvidence.Skipped skip) {
    if (ranges.isEmpty()) {
      return pending(group, queue);
    }
    OffsetKey key = new OffsetKey(group, queue);
    long end = ranges.stream().mapToLong(OffsetRange::to).max().orElseThrow();
    return new Change(
        List.of(put(key, get(key).ranges().with(ranges, skip))),
        () -> update(key, it -> it.with(it.ranges().with(ranges, skip)).skipTo(end)));
  }

  /**
   * Ends the skips of messages whose dead letters were resent. The resent copies decide the state
   * of these messages, and expire once they are consumed. Blocks.
   */
  public void onResent(String group, QueueId queue, List<Long> offsets) {
    List<OffsetRange> skipped =
        offsets.stream()
            .filter(it -> at(group, queue, it) instanceof RangeEvidence.Skipped)
            .map(it -> new OffsetRange(it, it + 1))
            .toList();
    if (!skipped.isEmpty()) {
      OffsetKey key = new OffsetKey(group, queue);
      update(key, it -> it.with(it.ranges().with(skipped, RangeEvidence.Read.ALL)));
      StoreWrites.atomic(storage, put(key, get(key).ranges()));
    }
  }

  /** Records that the group continues at the offset. */
  void onReset(OffsetKey key, long offset) {
    starting.remove(key);
    update(key, it -> it.until(offset));
  }

  /** Deletes the matching histories. Blocks. */
  void delete(Predicate<OffsetKey> filter) {
    starting.removeIf(filter);
    List<OffsetKey> keys = queues.keySet().stream().filter(filter).toList();
    StoreWrites.inChunks(
        storage,
        keys.stream().<Mutation>map(key -> new Mutation.Delete(TABLE, key.bytes())).toList(),
        () -> keys.forEach(queues::remove));
  }

  /**
   * Drops the ranges of deleted messages, and the rows of deleted topics. A shortened row is
   * written with the group's next offset. Blocks.
   */
  public void deleteExpired(Predicate<String> topicExists) {
    delete(key -> !topicExists.test(key.queue().topic()));
    queues.forEach((key, history) -> {
      if (history.ranges().starts().size() > 1) {
        long min = storage.log().bounds(key.queue()).min();
        queues.computeIfPresent(key, (_, it) -> it.with(it.ranges().from(min)));
      }
    });
  }

  private QueueHistory get(OffsetKey key) {
    return queues.getOrDefault(key, QueueHistory.EMPTY);
  }

  private void update(OffsetKey key, UnaryOperator<QueueHistory> change) {
    queues.compute(key, (_, old) -> change.apply(old == null ? QueueHistory.EMPTY : old));
  }

  private static Mutation put(OffsetKey key, EvidenceRanges ranges) {
    return new Mutation.Put(TABLE, key.bytes(), Bytes.wrap(ranges.encode()));
  }
}
