package io.escrowmq.archive;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * A cache with a limit in bytes. Eviction is by recency alone: a policy that favours frequently
 * used entries would reject the ranges that were just prefetched for a sequential read. The newest
 * entry stays even if it exceeds the limit. Thread-safe.
 */
final class LruCache<K, V> {

  private final long maxBytes;
  private final ToLongFunction<V> sizeOf;
  private final LinkedHashMap<K, V> entries = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;

  LruCache(long maxBytes, ToLongFunction<V> sizeOf) {
    this.maxBytes = maxBytes;
    this.sizeOf = sizeOf;
  }

  synchronized Optional<V> find(K key) {
    return Optional.ofNullable(entries.get(key));
  }

  /** Returns the cached value, or loads the value without holding the lock. */
  V get(K key, Supplier<V> loader) {
    return find(key).orElseGet(() -> put(key, loader.get()));
  }

  synchronized V put(K key, V value) {
    remove(key);
    entries.put(key, value);
    bytes += sizeOf.applyAsLong(value);
    while (bytes > maxBytes && entries.size() > 1) {
      remove(entries.sequencedKeySet().getFirst());
    }
    return value;
  }

  synchronized void remove(K key) {
    V removed = entries.remove(key);
    if (removed != null) {
      bytes -= sizeOf.applyAsLong(removed);
    }
  }

  synchronized List<V> values(Predicate<K> keys) {
    return entries.entrySet().stream()
        .filter(it -> keys.test(it.getKey()))
        .map(Map.Entry::getValue)
        .toList();
  }
}
