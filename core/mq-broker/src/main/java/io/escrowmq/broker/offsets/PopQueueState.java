package io.escrowmq.broker.offsets;

import io.escrowmq.spi.protocol.Delivery;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The POP state of one group in one queue. All offsets below the cursor have been examined, and
 * every unfinished message among them belongs to a lease, or waits for its key. A reader that pulls
 * also records messages beyond the cursor, which is its position. Tracks which leases have changed
 * since they were last written. All times are on the monotonic clock. Does no I/O and reads no
 * clock; not thread-safe.
 */
public final class PopQueueState {

  /** At this number of leased messages, a group receives only redeliveries from the queue. */
  public static final int MAX_IN_FLIGHT = 20_000;

  /** Likewise for the messages that wait for their keys, and for those keys. */
  private static final int MAX_WAITING = 4_000_000;

  private static final int MAX_KEYS = 100_000;

  private long cursor;
  private long notifiedMs = Long.MIN_VALUE;
  private final NavigableMap<Long, MessageLease> byOffset = new TreeMap<>();
  private final NavigableSet<MessageLease> byExpiry = new TreeSet<>(MessageLease.BY_EXPIRY);
  private final Map<LeaseId, MessageLease> byId = new HashMap<>();
  private final Set<LeaseId> changed = new HashSet<>();
  private final KeyBacklogs keys = new KeyBacklogs();
  private final Set<LeaseId> confirmed = new HashSet<>();
  private boolean pulled;
  private int leasedWithoutKey;

  /** Starts at the given offset with no messages in flight. */
  public PopQueueState(long cursor) {
    this.cursor = cursor;
  }

  static PopQueueState restored(long cursor, List<MessageLease> leases) {
    PopQueueState restored = new PopQueueState(cursor);
    leases.forEach(restored::put);
    return restored;
  }

  public KeyBacklogs keys() {
    return keys;
  }

  /** Whether the cursor is the position of a reader that pulls. */
  public boolean isPulled() {
    return pulled;
  }

  public void setPulled(boolean byReader) {
    pulled = byReader;
  }

  /** Whether no further message may be read, because no more can be recorded. */
  public boolean isFull() {
    return size() >= MAX_IN_FLIGHT || keys.waitingCount() >= MAX_WAITING || keys.size() >= MAX_KEYS;
  }

  /** Whether any message is leased, waits, or blocks its key. */
  public boolean hasRecords() {
    return size() > 0 || !keys.isEmpty();
  }

  public boolean hasLeaseWithoutKey() {
    return leasedWithoutKey > 0;
  }

  /** Returns the first offset that has never been examined. */
  public long cursor() {
    return cursor;
  }

  /**
   * Returns the offset below which no message is in flight or unexamined. This is the group's
   * committed offset.
   */
  public long committed() {
    return Math.min(
        keys.firstWaiting(), byOffset.isEmpty() ? cursor : Math.min(cursor, byOffset.firstKey()));
  }

  /** Returns the number of delivered but unacknowledged messages. */
  public int size() {
    return byOffset.size();
  }

  /** Returns the ascending offsets of the leased and the waiting messages. */
  long[] unfinishedOffsets() {
    return LongStream.concat(
            byOffset.keySet().stream().mapToLong(it -> it),
            keys.all().stream().flatMapToLong(it -> it.waiting.stream()))
        .sorted()
        .toArray();
  }

  /** Returns the unfinished ranges below an offset. */
  List<OffsetRange> unfinishedRanges(long to) {
    List<OffsetRange> ranges = new ArrayList<>();
    for (long offset : unfinishedOffsets()) {
      if (offset < Math.min(cursor, to)) {
        // Beyond the limit, a range also covers the finished messages in between.
        boolean extend =
            !ranges.isEmpty()
                && (ranges.getLast().to() == offset || ranges.size() == MAX_IN_FLIGHT);
        ranges.add(new OffsetRange(extend ? ranges.removeLast().from() : offset, offset + 1));
      }
    }
    ranges.add(new OffsetRange(Math.min(cursor, to), to));
    return ranges;
  }

  /** Advances the cursor; offsets below it need not be examined again. */
  public void advance(long to) {
    cursor = Math.max(cursor, to);
    keys.onAdvanced(cursor);
  }

  /**
   * Whether an ordered request must wait because an unexpired lease belongs to a different request.
   */
  public boolean blocks(String attemptId, long nowMs) {
    for (MessageLease lease : byExpiry.descendingSet()) {
      if (lease.isExpired(nowMs)) {
        return false;
      }
      if (attemptId.isEmpty() || !lease.attemptId().equals(attemptId)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the leases in the order of their expiry. */
  Collection<MessageLease> leases() {
    return byExpiry;
  }

  public @Nullable MessageLease leaseOf(long offset) {
    return byOffset.get(offset);
  }

  NavigableMap<Long, MessageLease> byOffset() {
    return byOffset;
  }

  /** Whether any message has an unexpired lease. */
  public boolean hasUnexpiredLease(long nowMs) {
    return !byExpiry.isEmpty() && !byExpiry.last().isExpired(nowMs);
  }

  /** Returns the latest expiry of the leases in some states, or {@link Long#MIN_VALUE}. */
  long lastExpiry(Predicate<MessageLease.State> states) {
    for (MessageLease lease : byExpiry.descendingSet()) {
      if (states.test(lease.state())) {
        return lease.endsAtMs();
      }
    }
    return Long.MIN_VALUE;
  }

  /** Returns the number of recorded messages that are due, not counting their keys' later ones. */
  public int dueCount(long nowMs) {
    int count = keys.ready().size();
    for (MessageLease lease : byExpiry) {
      if (!lease.isExpired(nowMs)) {
        break;
      }
      for (long offset : lease.attempts().keySet()) {
        count += keys.isFirst(offset, lease.traitsOf(offset).key()) ? 1 : 0;
      }
    }
    return count;
  }

  /**
   * Returns the earliest lease expiry of which waiting requests have not been notified. The time
   * may be in the past, because time passes while a change is written.
   */
  public OptionalLong nextExpiry() {
    for (MessageLease lease : byExpiry) {
      if (!lease.isExpired(notifiedMs)) {
        return OptionalLong.of(lease.endsAtMs());
      }
    }
    return OptionalLong.empty();
  }

  /**
   * Records that waiting requests have been notified of all leases that expired by the given time.
   */
  public void markNotified(long nowMs) {
    notifiedMs = nowMs;
  }

  /** Leases messages, removing them from their previous leases. */
  public void lease(MessageLease lease) {
    lease.attempts().keySet().forEach(this::endLease);
    put(lease);
    changed.add(lease.id());
  }

  public Delivery.Outcome ack(long offset, LeaseId id) {
    Delivery.Outcome outcome = checkLease(offset, id);
    if (outcome == Delivery.Outcome.DONE) {
      remove(offset);
    }
    return outcome;
  }

  /**
   * Checks whether the holder of a lease may acknowledge or dead-letter a message. Returns {@link
   * Delivery.Outcome#DONE} if the message belongs to this lease, or is below the cursor and no
   * longer in flight.
   */
  public Delivery.Outcome checkLease(long offset, LeaseId id) {
    MessageLease lease = byOffset.get(offset);
    if (lease == null) {
      if (keys.keyOfWaiting(offset) != KeyHashes.NONE) {
        return Delivery.Outcome.STALE;
      }
      return offset < cursor ? Delivery.Outcome.DONE : Delivery.Outcome.UNKNOWN;
    }
    return lease.id().equals(id) ? Delivery.Outcome.DONE : Delivery.Outcome.STALE;
  }

  /** Changes the expiry of the lease that contains the message, for all messages of that lease. */
  public Delivery.Outcome hold(long offset, LeaseId id, long visibleAtMs, long endsAtMs) {
    Delivery.Outcome outcome = checkLease(offset, id);
    MessageLease lease = byOffset.get(offset);
    if (lease != null && outcome == Delivery.Outcome.DONE && lease.endsAtMs() != endsAtMs) {
      renew(lease, visibleAtMs, endsAtMs, lease.state());
    }
    return outcome;
  }

  /** Records that a lease's reader is known to have its messages. Not stored. */
  public void confirm(LeaseId id) {
    if (byId.containsKey(id)) {
      confirmed.add(id);
    }
  }

  boolean isConfirmed(LeaseId id) {
    return confirmed.contains(id);
  }

  /** Changes a lease for all its messages, and keeps their receipts valid. */
  public void renew(MessageLease lease, long visibleAtMs, long endsAtMs, MessageLease.State state) {
    MessageLease renewed = lease.with(lease.id(), visibleAtMs, endsAtMs, state);
    byExpiry.remove(lease);
    byExpiry.add(renewed);
    byId.put(lease.id(), renewed);
    renewed.attempts().keySet().forEach(offset -> byOffset.put(offset, renewed));
    changed.add(lease.id());
  }

  /**
   * Moves one message to a new lease with a different expiry. A message that is no longer leased is
   * unchanged.
   */
  public Delivery.Outcome move(
      long offset,
      LeaseId id,
      LeaseId newId,
      long visibleAtMs,
      long endsAtMs,
      MessageLease.State state) {
    MessageLease lease = byOffset.get(offset);
    if (lease == null) {
      return offset < cursor ? Delivery.Outcome.STALE : Delivery.Outcome.UNKNOWN;
    }
    if (!lease.id().equals(id)) {
      return Delivery.Outcome.STALE;
    }
    lease(lease.only(offset).with(newId, visibleAtMs, endsAtMs, state));
    return Delivery.Outcome.DONE;
  }

  /** Finishes a recorded message. */
  public void remove(long offset) {
    MessageLease lease = byOffset.get(offset);
    remove(offset, lease == null ? keys.keyOfWaiting(offset) : lease.traitsOf(offset).key());
  }

  /** Like {@link #remove(long)}, without a search for the key of a waiting message. */
  public void remove(long offset, long key) {
    endLease(offset);
    keys.remove(offset, key);
  }

  /** Takes a message out of its lease. Its key keeps counting the message as leased. */
  void endLease(long offset) {
    MessageLease lease = byOffset.remove(offset);
    if (lease == null) {
      return;
    }
    lease.attempts().remove(offset);
    leasedWithoutKey -= lease.traitsOf(offset).key() == KeyHashes.NONE ? 1 : 0;
    changed.add(lease.id());
    if (lease.attempts().isEmpty()) {
      byExpiry.remove(lease);
      byId.remove(lease.id());
      confirmed.remove(lease.id());
    }
  }

  /** Lets a message wait for its key, and ends its lease if it has one. */
  public void addWaiting(long offset, long key) {
    if (isInFlight(offset)) {
      remove(offset);
    }
    keys.addWaiting(offset, key, cursor);
  }

  /** Whether the message has been delivered and is not yet acknowledged or dead-lettered. */
  public boolean isInFlight(long offset) {
    return byOffset.containsKey(offset);
  }

  /**
   * Returns the number of earlier deliveries of an in-flight message, or 0 if the message is not in
   * flight.
   */
  public int attemptOf(long offset) {
    MessageLease lease = byOffset.get(offset);
    return lease == null ? 0 : attemptOf(offset, lease);
  }

  /** Finishes a message without an acknowledgement. Returns false if the message is finished. */
  public boolean skip(long offset) {
    boolean unfinished =
        offset >= cursor || isInFlight(offset) || keys.keyOfWaiting(offset) != KeyHashes.NONE;
    remove(offset);
    advance(offset + 1);
    return unfinished;
  }

  /** Finishes all messages below the offset, and keeps the state of the later ones. */
  void finishBelow(long offset) {
    List.copyOf(byOffset.headMap(offset).keySet()).forEach(this::remove);
    keys.removeWaitingBelow(offset);
    advance(offset);
  }

  /** Ends all running leases without counting an attempt. */
  public void revokeLeases(long wallClockMs, long nowMs) {
    for (MessageLease lease : List.copyOf(byExpiry)) {
      if (!lease.isExpired(nowMs)) {
        // A different id makes the owner's receipts stale. Generations are unique.
        LeaseId id = new LeaseId(lease.id().popTimeMs() - 1, lease.id().generation());
        lease(lease.with(id, wallClockMs, nowMs, MessageLease.State.SUSPENDED));
      }
    }
  }

  /** Drops all leases and waiting messages, and continues at the given offset. */
  void reset(long offset) {
    finishBelow(Long.MAX_VALUE);
    keys.rewindDead(offset);
    cursor = offset;
  }

  int changes() {
    return changed.size() + keys.changeCount();
  }

  /**
   * Returns the leases that changed since the last call, each with its current state, or null if
   * the lease was removed.
   */
  public Map<LeaseId, @Nullable MessageLease> takeChanges() {
    Map<LeaseId, @Nullable MessageLease> taken = HashMap.newHashMap(changed.size());
    changed.forEach(id -> taken.put(id, byId.get(id)));
    changed.clear();
    return taken;
  }

  private void put(MessageLease lease) {
    byId.put(lease.id(), lease);
    byExpiry.add(lease);
    for (long offset : lease.attempts().keySet()) {
      long key = lease.traitsOf(offset).key();
      byOffset.put(offset, lease);
      keys.onLeased(offset, key);
      leasedWithoutKey += key == KeyHashes.NONE ? 1 : 0;
    }
  }

  private static int attemptOf(long offset, MessageLease lease) {
    Integer attempt = lease.attempts().get(offset);
    return attempt == null ? 0 : attempt;
  }
}
