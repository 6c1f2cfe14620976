package io.escrowmq.tx.requests;

import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A bounded cache by handle with two generations: when the young generation is full, the old one is
 * dropped. Use it only for hints, because any entry may be evicted at any time. Thread-safe.
 */
public final class RecentHandleCache<V> {

  private final int generationSize;
  private final AtomicInteger youngCount = new AtomicInteger();
  private volatile ConcurrentHashMap<TxHandle, V> young = new ConcurrentHashMap<>();
  private volatile ConcurrentHashMap<TxHandle, V> old = new ConcurrentHashMap<>();

  /**
   * @param generationSize the size of one generation; the cache holds at most about twice as many
   *     entries
   */
  public RecentHandleCache(int generationSize) {
    this.generationSize = generationSize;
  }

  public Optional<V> find(TxHandle handle) {
    V found = young.get(handle);
    return Optional.ofNullable(found != null ? found : old.get(handle));
  }

  public void put(TxHandle handle, V value) {
    if (youngCount.incrementAndGet() > generationSize) {
      rotate();
    }
    young.put(handle, value);
  }

  public void remove(TxHandle handle) {
    if (young.remove(handle) != null) {
      youngCount.decrementAndGet();
    }
    old.remove(handle);
  }

  private synchronized void rotate() {
    if (youngCount.get() > generationSize) {
      old = young;
      young = new ConcurrentHashMap<>();
      youngCount.set(1);
    }
  }
}
