package io.escrowmq.archive;

import io.escrowmq.archive.bucket.ArchiveException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Loads values from the bucket on virtual threads. Readers of one key share one fetch. A reader
 * waits only for the first two seconds of a fetch, and then gets an error; the fetch continues, so
 * that a retry finds the value in the cache. Thread-safe.
 */
final class CachingFetcher<K, V> {

  private static final long WAIT_TIMEOUT_MS = 2000;
  private static final int MAX_PENDING_FETCHES = 256;

  private final LruCache<K, V> cache;
  private final Semaphore connections;
  private final Map<K, CompletableFuture<V>> pending = new ConcurrentHashMap<>();

  /**
   * The latest failure while the bucket is unresponsive: set by a timeout, and cleared when the
   * bucket responds. Meanwhile readers fail immediately instead of waiting, because one thread may
   * serve many queues, such as those of all devices.
   */
  private volatile @Nullable ArchiveException stall;

  CachingFetcher(LruCache<K, V> cache, Semaphore connections) {
    this.cache = cache;
    this.connections = connections;
  }

  V get(K key, Supplier<V> loader) {
    return cache.find(key).orElseGet(() -> await(fetch(key, loader)));
  }

  void evict(K key) {
    cache.remove(key);
  }

  private CompletableFuture<V> fetch(K key, Supplier<V> loader) {
    if (pending.size() >= MAX_PENDING_FETCHES) {
      throw tooSlow("too many reads wait for the archive's bucket");
    }
    CompletableFuture<V> started = new CompletableFuture<>();
    CompletableFuture<V> running = pending.putIfAbsent(key, started);
    if (running != null) {
      return running;
    }
    Thread.ofVirtual()
        .name("archive-fetch")
        .start(() -> {
          try {
            started.complete(load(key, loader));
          } catch (RuntimeException e) { // top of a thread
            started.completeExceptionally(e);
          }
        });
    return started.orTimeout(WAIT_TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  private V load(K key, Supplier<V> loader) {
    connections.acquireUninterruptibly();
    try {
      V value = cache.get(key, loader);
      stall = null;
      return value;
    } catch (ArchiveException e) {
      if (e.reason() == ArchiveException.Reason.DAMAGED) {
        stall = null;
      } else if (stall != null) {
        stall = e;
      }
      throw e;
    } finally {
      connections.release();
      var _ = pending.remove(key);
    }
  }

  private V await(CompletableFuture<V> fetch) {
    ArchiveException known = stall;
    if (known != null && !fetch.isDone()) {
      throw ArchiveException.unavailable(known.getMessage(), known.remedy(), known);
    }
    try {
      return fetch.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      ArchiveException timeout =
          tooSlow("the archive's bucket has not answered within " + WAIT_TIMEOUT_MS + " ms");
      stall = timeout;
      throw timeout;
    }
  }

  private static ArchiveException tooSlow(String message) {
    return ArchiveException.unavailable(message, "Try again; the download continues.", null);
  }
}
