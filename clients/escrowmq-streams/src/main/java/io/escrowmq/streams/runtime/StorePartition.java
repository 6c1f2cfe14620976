package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory cache of one state store in one partition. Only the task's owner writes the
 * partition's rows, so the cache is never stale. Not thread-safe.
 */
final class StorePartition {
  private static final int LOADS_BEFORE_FIRST_SCAN = 256;

  final StateStore store;
  final ActiveTask task;
  final TimerCache timerCache;
  final StateChangelog changelog;

  /** The time up to which timers may fire, because all earlier events have been processed. */
  long dueUntilMs = ActiveTask.NO_TIME;

  /** The cached keys in insertion order, which is the order of eviction. */
  private final Map<StateKey, KeyState> keys = new LinkedHashMap<>();

  /** True while every key that has rows is cached. */
  private boolean complete;

  private long sizeBytes;

  /** The keys that batches have left without a value, oldest first. */
  private final Deque<EmptiedKey> emptied = new ArrayDeque<>();

  private long loads;
  private long loadsBeforeScan = LOADS_BEFORE_FIRST_SCAN;

  private record EmptiedKey(KeyState state, long batch) {}

  StorePartition(StateStore store, ActiveTask task, boolean empty) {
    this.store = store;
    this.task = task;
    this.complete = empty;
    this.timerCache = new TimerCache(empty || !store.hasSlots());
    this.changelog = new StateChangelog(this, empty || !store.hasChangelog());
  }

  int partition() {
    return task.name().number();
  }

  boolean hasDueTimers() {
    return dueUntilMs != ActiveTask.NO_TIME && timerCache.firstDueMs() <= dueUntilMs;
  }

  long sizeBytes() {
    return sizeBytes;
  }

  boolean isComplete() {
    return complete;
  }

  /** Whether the key must be loaded from the broker before use. */
  boolean needsLoad(StateKey key) {
    return !complete && !keys.containsKey(key);
  }

  /** Returns the key's state, or null if it is not cached. */
  @Nullable KeyState find(StateKey key) {
    return keys.get(key);
  }

  KeyState state(StateKey key) {
    KeyState state = keys.get(key);
    if (state != null) {
      state.used = true;
      return state;
    }
    if (!complete) {
      throw new IllegalStateException("the state of a key in " + store.name() + " was not loaded");
    }
    return cache(new KeyState(store, key));
  }

  /** Caches a key, given all its rows. */
  KeyState add(StateKey key, List<ReadState.Row> rows) {
    KeyState state = new KeyState(store, key);
    rows.forEach(row -> state.set(store.slotOf(row.key()), row.value()));
    loads++;
    return cache(state);
  }

  KeyState addSlots(StateKey key, Map<StateSlot, byte[]> slots) {
    KeyState state = new KeyState(store, key);
    slots.forEach(state::set);
    return cache(state);
  }

  /**
   * Whether so many keys have been loaded one by one that it is worth trying to load the whole
   * store with one scan.
   */
  boolean needsScan() {
    return !complete && loads >= loadsBeforeScan;
  }

  /**
   * Caches the result of a scan, provided that the page has all rows of the store and fits into
   * {@code maxBytes}. After that, a key that is not cached is known to have no state, so it needs
   * no request to the broker.
   */
  void onScanned(ReadState.Page page, long maxBytes) {
    long bytes = page.rows().stream().mapToLong(it -> it.key().length + it.value().length).sum();
    if (!page.more() && bytes <= maxBytes) {
      Map<StateKey, List<ReadState.Row>> byKey =
          page.rows().stream().collect(Collectors.groupingBy(it -> store.keyOf(it.key())));
      byKey.keySet().removeIf(keys::containsKey);
      byKey.forEach(this::add);
      complete = true;
    }
    loadsBeforeScan = 4 * loads;
  }

  void onEmptied(KeyState state) {
    if (complete) {
      emptied.add(new EmptiedKey(state, state.changedIn));
    }
  }

  /**
   * Evicts the keys whose deletion has been committed, so that they do not take cache space from
   * keys that have values.
   */
  void dropEmptied(long committedBatch) {
    while (!emptied.isEmpty() && emptied.element().batch() <= committedBatch) {
      KeyState state = emptied.remove().state();
      if (state.isEmpty() && state.changedIn <= committedBatch && keys.remove(state.key, state)) {
        sizeBytes -= state.sizeBytes();
      }
    }
  }

  private KeyState cache(KeyState state) {
    state.dueMs = state.isEmpty() ? StateStore.NEVER : store.due(state);
    keys.put(state.key, state);
    sizeBytes += state.sizeBytes();
    return state;
  }

  /** Sets a value, updates the key's timer, and returns the previous value. */
  byte @Nullable [] set(KeyState state, StateSlot slot, byte @Nullable [] value) {
    sizeBytes -= state.sizeBytes();
    byte[] before = state.set(slot, value);
    sizeBytes += state.sizeBytes();
    // The due time depends only on which slots exist.
    long dueMs = (before == null) == (value == null) ? state.dueMs : store.due(state);
    if (dueMs != state.dueMs) {
      timerCache.move(state.key, state.dueMs, dueMs);
      state.dueMs = dueMs;
    }
    return before;
  }

  /** Evicts keys that have not been used recently, provided that their changes are committed. */
  void shrinkTo(long targetBytes, long committedBatch) {
    evictUnused(targetBytes, committedBatch);
    // The first pass spared recently used keys and cleared their flag. Evict those too if the cache
    // is still too large.
    evictUnused(targetBytes, committedBatch);
  }

  private void evictUnused(long targetBytes, long committedBatch) {
    List<KeyState> spared = new ArrayList<>();
    Iterator<KeyState> oldest = keys.values().iterator();
    while (sizeBytes > targetBytes && oldest.hasNext()) {
      KeyState state = oldest.next();
      oldest.remove();
      if (state.used || state.segment != null || state.changedIn > committedBatch) {
        state.used = false;
        spared.add(state);
      } else {
        sizeBytes -= state.sizeBytes();
        complete &= state.isEmpty();
      }
    }
    spared.forEach(state -> keys.put(state.key, state));
  }
}
