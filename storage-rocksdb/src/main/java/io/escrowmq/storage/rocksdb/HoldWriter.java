package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.BatchBuffer;
import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Escrow.HoldGroup;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Applies the changes of one group commit to held messages and their decisions. Confined to the
 * committer.
 */
final class HoldWriter {

  /** The stored code of a discard decision. */
  private static final int DISCARDED = 2;

  private final RocksDbDatabase database;
  private final QueueAppender queueAppender;
  private final RocksDbClock clock;
  private final BatchBuffer out;

  /** The state of the ids that this group has accessed. */
  private final Map<HoldId, HoldState> holdState = new HashMap<>();

  private final Map<HoldGroup, Long> counts;
  private final Set<HoldGroup> recounted = new LinkedHashSet<>();

  /** The number of deletions in the hold indexes since the last {@link #resetDeletions()}. */
  private final AtomicLong deletions = new AtomicLong();

  private sealed interface HoldState {
    /**
     * A live hold. The message is set if it arrived with this group; otherwise it is in the
     * database.
     */
    record Live(RocksDbHoldRow row, @Nullable Message message) implements HoldState {}

    record Decided(HoldDecision decision) implements HoldState {}

    record Nothing() implements HoldState {}
  }

  HoldWriter(
      RocksDbDatabase database, QueueAppender queueAppender, RocksDbClock clock, BatchBuffer out) {
    this.database = database;
    this.queueAppender = queueAppender;
    this.clock = clock;
    this.out = out;
    this.counts = new HashMap<>(counts(database));
  }

  /** Returns the stored counts of live holds, from one consistent scan. */
  static Map<HoldGroup, Long> counts(RocksDbDatabase database) {
    Map<HoldGroup, Long> counts = new HashMap<>();
    byte[] prefix = RocksDbKeys.counts();
    database.scan(
        StoreFamily.STORE,
        prefix,
        (key, value) -> {
          if (!RowKeys.startsWith(key, prefix)) {
            return false;
          }
          HoldGroup group =
              new HoldGroup(RocksDbKeys.kindOfCount(key), RocksDbKeys.topicOfCount(key));
          counts.put(group, ByteBuffer.wrap(value).getLong());
          return true;
        });
    return counts;
  }

  /** Returns the status of the id; an expired decision counts as unknown. */
  HoldStatus status(HoldId id) {
    return switch (find(id)) {
      case HoldState.Live ignored -> HoldStatus.HELD;
      case HoldState.Decided(HoldDecision decision) ->
          clock.isExpired(decision) ? HoldStatus.UNKNOWN : decision.status();
      case HoldState.Nothing ignored -> HoldStatus.UNKNOWN;
    };
  }

  /** Returns the size of the message that a release of the id would make visible. */
  long bodyBytes(HoldId id) {
    return find(id) instanceof HoldState.Live live ? live.row().bodyBytes() : 0;
  }

  Outcome restore(Mutation.Restore.Decided decided) {
    HoldId id = decided.id();
    HoldStatus known = status(id);
    if (known.state() != HoldStatus.State.UNKNOWN) {
      return Outcome.of(known);
    }
    deleteExpired(id);
    storeDecision(id, HoldDecision.of(decided.status()));
    return Outcome.APPLIED;
  }

  Outcome hold(HoldEntry entry, Message message) {
    HoldId id = entry.id();
    HoldStatus known = status(id);
    if (known.state() != HoldStatus.State.UNKNOWN) {
      return Outcome.of(known);
    }
    deleteExpired(id);
    var _ = out.put(database.number(StoreFamily.BODIES), RowKeys.id(id), message.bytes());
    put(new RocksDbHoldRow(entry, message.size()), message);
    return Outcome.APPLIED;
  }

  Outcome release(HoldId id) throws RocksDBException {
    if (!(find(id) instanceof HoldState.Live live)) {
      return Outcome.of(status(id));
    }
    Message message = live.message() == null ? body(id) : live.message();
    QueueId queue = live.row().entry().queue();
    long[] hashes = KeyHashes.of(queue.topic(), message);
    Outcome visible = queueAppender.append(queue, message.bytes(), hashes, clock.lastMs());
    HoldDecision decision =
        new HoldDecision(true, visible.queueOffset(), visible.position(), clock.lastMs());
    decide(live.row().entry(), decision);
    return visible;
  }

  Outcome discard(HoldId id) {
    if (!(find(id) instanceof HoldState.Live live)) {
      return Outcome.of(status(id));
    }
    decide(live.row().entry(), HoldDecision.discard(clock.lastMs()));
    return Outcome.APPLIED;
  }

  Outcome reschedule(Mutation.Reschedule change) {
    if (!(find(change.id()) instanceof HoldState.Live live)) {
      return Outcome.of(status(change.id()));
    }
    HoldEntry before = live.row().entry();
    HoldEntry after = before.rescheduled(change.kind(), change.wakeAtMs(), change.attributes());
    remove(before);
    put(new RocksDbHoldRow(after, live.row().bodyBytes()), live.message());
    return Outcome.APPLIED;
  }

  /**
   * Deletes up to {@code limit} decisions made before the time.
   *
   * @param from where the previous step ended, or empty; this avoids scanning over the rows that
   *     step deleted
   * @return where the next step starts, if more decisions may remain
   */
  Optional<Bytes> deleteDecisions(long beforeMs, int limit, Bytes from) {
    int[] left = {limit};
    byte[][] last = {new byte[0]};
    database.scan(
        StoreFamily.DECIDED_AT,
        from.toArray(),
        (key, value) -> {
          long decidedAtMs = ByteBuffer.wrap(key).getLong();
          if (left[0] == 0 || decidedAtMs >= beforeMs) {
            return false;
          }
          deleteDecision(RowKeys.lastId(key), decidedAtMs);
          left[0]--;
          last[0] = key;
          return true;
        });
    return left[0] == 0 ? Optional.of(Bytes.wrap(RowKeys.after(last[0]))) : Optional.empty();
  }

  /**
   * Adds the changed hold counts to the pending RocksDB write, and clears the group's cached state.
   */
  void stage() {
    int family = database.number(StoreFamily.STORE);
    for (HoldGroup group : recounted) {
      byte[] key = RocksDbKeys.count(group.kind(), group.topic());
      long count = counts.getOrDefault(group, 0L);
      if (count == 0) {
        counts.remove(group);
        out.delete(family, key);
      } else {
        out.put(family, key, ByteBuffer.allocate(Long.BYTES).putLong(count).array());
      }
    }
    recounted.clear();
    holdState.clear();
  }

  /** Returns the number of tombstones that scans must skip until a compaction. Thread-safe. */
  long deletions() {
    return deletions.get();
  }

  /** Resets the count when a compaction starts. Thread-safe. */
  void resetDeletions() {
    deletions.set(0);
  }

  private void decide(HoldEntry entry, HoldDecision decision) {
    remove(entry);
    out.delete(database.number(StoreFamily.HOLDS), RowKeys.id(entry.id()));
    out.delete(database.number(StoreFamily.BODIES), RowKeys.id(entry.id()));
    storeDecision(entry.id(), decision);
  }

  private void storeDecision(HoldId id, HoldDecision decision) {
    out.put(database.number(StoreFamily.DECIDED), RowKeys.id(id), decision.encode(DISCARDED));
    out.mark(
        database.number(StoreFamily.DECIDED_AT), RowKeys.decidedAt(decision.decidedAtMs(), id));
    holdState.put(id, new HoldState.Decided(decision));
  }

  /** Deletes the expired decision of an id that is being reused. */
  private void deleteExpired(HoldId id) {
    if (find(id) instanceof HoldState.Decided expired) {
      deleteDecision(id, expired.decision().decidedAtMs());
    }
  }

  private void deleteDecision(HoldId id, long decidedAtMs) {
    deletions.incrementAndGet();
    out.delete(database.number(StoreFamily.DECIDED), RowKeys.id(id));
    out.delete(database.number(StoreFamily.DECIDED_AT), RowKeys.decidedAt(decidedAtMs, id));
  }

  /** Writes a hold's row, and its entries in the indexes by kind and by wake-up time. */
  private void put(RocksDbHoldRow row, @Nullable Message message) {
    HoldEntry entry = row.entry();
    HoldId id = entry.id();
    out.put(database.number(StoreFamily.HOLDS), RowKeys.id(id), row.encode());
    out.mark(database.number(StoreFamily.KINDS), RowKeys.ofKind(entry.kind(), id));
    if (entry.wakeAtMs() != Mutation.Hold.NEVER) {
      out.mark(database.number(StoreFamily.DUE), RowKeys.due(entry.kind(), entry.wakeAtMs(), id));
    }
    holdState.put(id, new HoldState.Live(row, message));
    count(entry, 1);
  }

  /** Removes a hold from the indexes by kind and by wake-up time, but keeps its row. */
  private void remove(HoldEntry entry) {
    HoldId id = entry.id();
    deletions.incrementAndGet();
    out.delete(database.number(StoreFamily.KINDS), RowKeys.ofKind(entry.kind(), id));
    if (entry.wakeAtMs() != Mutation.Hold.NEVER) {
      out.delete(database.number(StoreFamily.DUE), RowKeys.due(entry.kind(), entry.wakeAtMs(), id));
    }
    count(entry, -1);
  }

  private void count(HoldEntry entry, long difference) {
    HoldGroup group = new HoldGroup(entry.kind(), entry.queue().topic());
    counts.merge(group, difference, Long::sum);
    recounted.add(group);
  }

  private Message body(HoldId id) {
    byte[] body = database.get(StoreFamily.BODIES, RowKeys.id(id));
    if (body == null) {
      throw new StorageException.Corrupt("hold " + id + " has no stored message body");
    }
    return Message.wrap(ByteBuffer.wrap(body));
  }

  private HoldState find(HoldId id) {
    HoldState found = holdState.get(id);
    if (found == null) {
      found = load(id);
      holdState.put(id, found);
    }
    return found;
  }

  private HoldState load(HoldId id) {
    byte[] key = RowKeys.id(id);
    byte[] row = database.get(StoreFamily.HOLDS, key);
    if (row != null) {
      return new HoldState.Live(RocksDbHoldRow.decode(id, row), null);
    }
    byte[] decided = database.get(StoreFamily.DECIDED, key);
    return decided == null
        ? new HoldState.Nothing()
        : new HoldState.Decided(HoldDecision.decode(decided));
  }
}
