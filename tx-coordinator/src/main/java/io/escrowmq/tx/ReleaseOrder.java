package io.escrowmq.tx;

import io.escrowmq.spi.protocol.transactions.OrderingWaits;
import io.escrowmq.tx.requests.TxHandle;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The ordered transactions whose messages are still held, with one queue for each topic and
 * ordering key. A committed transaction may be released when it is first in all its queues.
 *
 * <p>A transaction has one position for all its keys, so waits cannot form a cycle. That position
 * is the one of its <em>last</em> ordered message: if transaction B sends under a database lock
 * that A held until its commit, then B's last message is later than all messages of A, whereas B's
 * first message may be earlier.
 *
 * <p>This class is an in-memory index of the register rows, which only the store's current owner
 * writes. Thread-safe.
 */
final class ReleaseOrder implements OrderingWaits {

  /**
   * When half of the capacity is used, a key with this many transactions accepts no more, which
   * leaves the other half to keys that are not blocked.
   */
  private static final int LONG_QUEUE = 100;

  private static final Comparator<Entry> BY_POSITION =
      Comparator.<Entry>comparingLong(entry -> entry.state().position())
          .thenComparing(entry -> entry.handle().holdId());

  private final long capacity;
  private final Map<TxHandle, Entry> entries = new HashMap<>();
  private final Map<Long, NavigableSet<Entry>> queues = new HashMap<>();

  /** Contains every committed transaction that is first in all its queues, and possibly others. */
  private final NavigableSet<Entry> candidates = new TreeSet<>(BY_POSITION);

  /** The committed transactions, oldest commit first. */
  private final NavigableSet<Entry> committed =
      new TreeSet<>(
          Comparator.<Entry>comparingLong(entry -> entry.state().committedAtMs())
              .thenComparing(BY_POSITION));

  private long lastPosition;
  private long size;

  /**
   * An ordered transaction.
   *
   * @param messages the messages to release; empty while the transaction is undecided
   */
  record Entry(TxHandle handle, OrderingState state, List<WaitingMessage> messages) {

    int size() {
      return Math.max(state.keys().size(), messages.size());
    }
  }

  /** A committed message that is still held. */
  record WaitingMessage(int sequence, int generation, long deliverAtMs) {}

  /** Creates an index that admits up to {@code capacity} messages. */
  ReleaseOrder(long capacity) {
    this.capacity = capacity;
  }

  /**
   * Returns the position for a new message with the key.
   *
   * @throws BrokerException if too many messages are waiting
   */
  synchronized long nextPosition(long key) {
    if (size >= capacity || (size >= capacity / 2 && queue(key).size() >= LONG_QUEUE)) {
      throw MultiMessageErrors.tooManyWaiting(size);
    }
    return ++lastPosition;
  }

  /** Records a transaction's stored state. A state that is not ordered removes the transaction. */
  synchronized void update(
      TxHandle handle, OrderingState state, Map<Integer, MultiMessageRows.Member> members) {
    remove(handle);
    if (!state.isOrdered()) {
      return;
    }
    List<WaitingMessage> messages =
        state.isCommitted()
            ? members.entrySet().stream()
                .map(it ->
                    new WaitingMessage(
                        it.getKey(), it.getValue().generation(), it.getValue().deliverAtMs()))
                .toList()
            : List.of();
    Entry entry = new Entry(handle, state, messages);
    entries.put(handle, entry);
    if (state.isCommitted()) {
      committed.add(entry);
    }
    state
        .keys()
        .forEach(key -> queues.computeIfAbsent(key, _ -> new TreeSet<>(BY_POSITION)).add(entry));
    size += entry.size();
    lastPosition = Math.max(lastPosition, state.position());
    addCandidate(entry);
  }

  synchronized void remove(TxHandle handle) {
    Entry entry = entries.remove(handle);
    if (entry == null) {
      return;
    }
    size -= entry.size();
    committed.remove(entry);
    candidates.remove(entry);
    for (long key : entry.state().keys()) {
      NavigableSet<Entry> queue = queue(key);
      queue.remove(entry);
      if (queue.isEmpty()) {
        queues.remove(key);
      } else {
        addCandidate(queue.first());
      }
    }
  }

  synchronized boolean contains(TxHandle handle) {
    return entries.containsKey(handle);
  }

  synchronized boolean isCommitted(TxHandle handle) {
    Entry entry = entries.get(handle);
    return entry != null && entry.state().isCommitted();
  }

  /** Whether an earlier transaction with one of this transaction's keys still has held messages. */
  synchronized boolean mustWait(TxHandle handle) {
    Entry entry = entries.get(handle);
    return entry != null && !followsOnly(entry, Set.of());
  }

  /**
   * Returns committed transactions that one batch may release, in order. They stay in the index
   * until they are removed.
   *
   * @param maxMessages exceeded only by a single transaction
   * @param postponed transactions that are left out, together with their successors
   */
  synchronized List<Entry> releasable(int maxMessages, Set<TxHandle> postponed) {
    if (candidates.isEmpty()) {
      return List.of();
    }
    NavigableSet<Entry> chosen = new TreeSet<>(BY_POSITION);
    int messages = 0;
    for (Entry entry = candidates.first(); entry != null; entry = candidates.higher(entry)) {
      if (!followsOnly(entry, chosen)) {
        candidates.remove(entry);
        continue;
      }
      if (postponed.contains(entry.handle())) {
        continue;
      }
      messages += entry.size();
      if (messages > maxMessages && !chosen.isEmpty()) {
        break;
      }
      chosen.add(entry);
      for (long key : entry.state().keys()) {
        addCandidate(queue(key).higher(entry));
      }
    }
    return List.copyOf(chosen);
  }

  private boolean followsOnly(Entry entry, Set<Entry> released) {
    for (long key : entry.state().keys()) {
      Entry previous = queue(key).lower(entry);
      if (previous != null && !released.contains(previous)) {
        return false;
      }
    }
    return true;
  }

  private void addCandidate(@Nullable Entry entry) {
    if (entry != null && entry.state().isCommitted()) {
      candidates.add(entry);
    }
  }

  private NavigableSet<Entry> queue(long key) {
    return queues.getOrDefault(key, Collections.emptyNavigableSet());
  }

  /** Adds the gauges of the committed transactions that are not released yet. */
  synchronized void addTo(Map<String, Long> statistics, long nowMs) {
    long oldestMs = committed.isEmpty() ? nowMs : committed.first().state().committedAtMs();
    statistics.put("transactions-blocked", (long) committed.size());
    statistics.put("transactions-oldest-blocked-ms", Math.max(0, nowMs - oldestMs));
  }

  @Override
  public List<Blocker> blockers() {
    return waitingByBlocker().entrySet().stream()
        .map(ReleaseOrder::toBlocker)
        .sorted(Comparator.comparingLong(Blocker::sinceMs))
        .limit(MAX_BLOCKERS)
        .toList();
  }

  @Override
  public Optional<Blocker> blockerOf(String handle) {
    TxHandle wanted = MultiMessageCoordinator.handle(handle);
    if (!contains(wanted)) {
      return Optional.empty();
    }
    return waitingByBlocker().entrySet().stream()
        .filter(it ->
            it.getKey().equals(wanted)
                || it.getValue().stream().anyMatch(entry -> entry.handle().equals(wanted)))
        .findFirst()
        .map(ReleaseOrder::toBlocker);
  }

  private static Blocker toBlocker(Map.Entry<TxHandle, List<Entry>> waiting) {
    return new Blocker(
        waiting.getKey().toString(),
        waiting.getValue().size(),
        waiting.getValue().stream()
            .mapToLong(it -> it.state().committedAtMs())
            .min()
            .orElseThrow());
  }

  /**
   * Groups the committed transactions by the earliest undecided transaction for which they wait.
   */
  private Map<TxHandle, List<Entry>> waitingByBlocker() {
    List<Entry> all = snapshot();
    all.sort(BY_POSITION);
    Map<Long, Entry> blockerByKey = new HashMap<>();
    Map<TxHandle, List<Entry>> waiting = new LinkedHashMap<>();
    for (Entry entry : all) {
      List<Long> keys = entry.state().keys();
      Optional<Entry> blocker = Optional.of(entry);
      if (entry.state().isCommitted()) {
        blocker = keys.stream().map(blockerByKey::get).filter(Objects::nonNull).min(BY_POSITION);
        blocker.ifPresent(
            it -> waiting.computeIfAbsent(it.handle(), _ -> new ArrayList<>()).add(entry));
      }
      blocker.ifPresent(it ->
          keys.forEach(key -> blockerByKey.merge(key, it, BinaryOperator.minBy(BY_POSITION))));
    }
    return waiting;
  }

  private synchronized List<Entry> snapshot() {
    return new ArrayList<>(entries.values());
  }
}
