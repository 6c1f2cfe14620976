package io.escrowmq.storage.commitlog.coldread;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.Threads;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.storage.commitlog.coldread.LoadedRanges.Range;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;

/**
 * Brings log data into the page cache before a reader touches the data. A page fault would block
 * the reader's event loop or carrier thread, and a fault in Java code would also delay every
 * safepoint of the JVM. Here the reader parks while one of a few platform threads waits for the
 * disk. The loader reads ahead of sequential readers, and drops the pages that it loaded earlier,
 * so that a backlog does not displace the end of the log from the cache. Thread-safe.
 */
public final class ColdReadLoader implements AutoCloseable {

  /** The data that was written within this distance of the log's end is assumed to be cached. */
  static final long RECENT_BYTES = 32L << 20;

  /** The unit in which data is looked for in the page cache, and loaded if missing. */
  static final int CHUNK_BYTES = 64 << 10;

  /**
   * The unit of read-ahead: one huge page. A larger read would delay the log's syncs for longer.
   */
  static final int WINDOW_BYTES = 2 << 20;

  private static final int READ_AHEAD_WINDOWS = 3;

  /**
   * A read counts as sequential if at least this many chunks were read within the {@link
   * #RECENT_CHUNKS} before its position.
   */
  private static final int MIN_SEQUENTIAL_CHUNKS = 4;

  private static final int RECENT_CHUNKS = 16;
  private static final long MAX_YIELD_NANOS = 10_000_000;
  private static final int THREADS = 4;
  private static final int CHECK_SLOTS = 4096;

  /**
   * A residency check (whether a chunk is in the page cache) is reused until the current period of
   * about a second ends. Shifting nanoseconds right by this many bits gives the period's number.
   */
  private static final int PERIOD_SHIFT = 30;

  private static final int PERIOD_BITS = 16;

  private final PageCache cache;
  private final LongSupplier logEnd;
  private final long endAtOpening;
  private final TimeSource time;
  private final StallLog stalls;
  private final ColdReadBudget budget;
  private final LoadedRanges loaded;
  private final AtomicLong loadedBytes = new AtomicLong();
  private final AtomicLong throttledNanos = new AtomicLong();

  /**
   * The latest residency checks, indexed by chunk number modulo {@code CHECK_SLOTS}; see {@link
   * #stamp}.
   */
  private final AtomicLongArray checks = new AtomicLongArray(CHECK_SLOTS);

  /**
   * The threads that wait for the disk. Each reader has at most one chunk and its read-ahead in
   * their task queue.
   */
  private final ExecutorService threads =
      Executors.newFixedThreadPool(
          THREADS, Thread.ofPlatform().daemon().name("commitlog-cold-read-", 0).factory());

  /**
   * The thread that reads ahead while producers are sending, so that a sync waits behind at most
   * one window.
   */
  private final ExecutorService serialReadAhead =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("commitlog-cold-read-ahead").factory());

  /**
   * The limits of cold reads.
   *
   * @param minExtraBytesPerSecond the amount by which cold reads may exceed the write rate while
   *     producers are sending; 0 for no limit
   * @param maxExtraBytesPerSecond the value to which that amount grows while writes stay fast
   * @param minCacheBytes the amount of loaded data that stays in the page cache
   * @param maxCacheBytes the value to which that amount grows if dropped data is read again
   */
  public record Limits(
      long minExtraBytesPerSecond,
      long maxExtraBytesPerSecond,
      long minCacheBytes,
      long maxCacheBytes) {}

  /**
   * Creates a loader, whose threads start with the first cold read.
   *
   * @param logEnd returns the position up to which the log is written
   */
  public ColdReadLoader(
      PageCache cache, LongSupplier logEnd, Limits limits, StallLog stalls, TimeSource time) {
    this.cache = cache;
    this.logEnd = logEnd;
    this.endAtOpening = logEnd.getAsLong();
    this.time = time;
    this.stalls = stalls;
    this.budget = new ColdReadBudget(limits, logEnd, stalls, time);
    this.loaded = new LoadedRanges(limits.minCacheBytes(), limits.maxCacheBytes());
  }

  /**
   * Loads a range of the log into the page cache for a consumer's read, with read-ahead and rate
   * limiting. Returns immediately for recently written data. Otherwise the call may wait for the
   * disk or the rate limit, so the caller must not be an event loop. A deleted range is ignored.
   *
   * @throws StorageException if the disk fails or the store is closed
   */
  public void load(long position, long length) {
    ensure(position, length, true);
  }

  /**
   * Like {@link #load}, but without read-ahead and rate limiting; for the lookup of a single
   * record.
   */
  public void loadUnthrottled(long position, long length) {
    ensure(position, length, false);
  }

  /** Returns the number of bytes that were loaded so far, including read-ahead. */
  public long loadedBytes() {
    return loadedBytes.get();
  }

  /** Returns the total time that readers have waited because of the rate limit, in milliseconds. */
  public long throttledMs() {
    return throttledNanos.get() / 1_000_000;
  }

  /** Waits for the loads in progress. */
  @Override
  public void close() {
    threads.shutdown();
    serialReadAhead.shutdown();
    Threads.awaitEnd(serialReadAhead, "reading ahead in the log");
    Threads.awaitEnd(threads, "reading the log");
  }

  private void ensure(long position, long length, boolean queueReader) {
    long recent = recentStart();
    if (position >= recent) {
      return;
    }
    long end = Math.min(position + length, recent);
    long period = time.nanos() >> PERIOD_SHIFT;
    for (long chunk = position / CHUNK_BYTES; chunk * CHUNK_BYTES < end; chunk++) {
      long stamp = stamp(chunk, period);
      if (checks.get(slot(chunk)) != stamp) {
        loadChunk(chunk, queueReader);
        checks.set(slot(chunk), stamp);
      }
    }
  }

  private long recentStart() {
    return Math.max(logEnd.getAsLong() - RECENT_BYTES, endAtOpening);
  }

  private void loadChunk(long chunk, boolean queueReader) {
    Range range = Range.around(chunk * CHUNK_BYTES, CHUNK_BYTES);
    Range window = Range.around(range.from(), WINDOW_BYTES);
    try {
      CompletableFuture<Void> readAhead = loaded.find(window);
      if (readAhead != null) {
        // Ignore a failed read-ahead. The chunk is then loaded again below, and that load reports
        // the error if the error persists.
        readAhead.exceptionally(_ -> null).join();
      }
      boolean missing = !cache.isResident(range.from(), writtenEnd(range));
      if (missing) {
        start(range, queueReader).join();
      }
      if (queueReader && (missing || readAhead != null) && isSequential(chunk)) {
        readAhead(window);
      }
    } catch (IOException e) {
      throw unreadable(range, e);
    } catch (CompletionException e) {
      throw unreadable(range, e.getCause() == null ? e : e.getCause());
    }
  }

  private boolean isSequential(long chunk) {
    int read = 0;
    for (long before = Math.max(chunk - RECENT_CHUNKS, 0); before < chunk; before++) {
      read += checks.get(slot(before)) >>> PERIOD_BITS == before + 1 ? 1 : 0;
    }
    return read >= MIN_SEQUENTIAL_CHUNKS;
  }

  private void readAhead(Range first) throws IOException {
    for (int i = 0; i < READ_AHEAD_WINDOWS; i++) {
      Range window = Range.around(first.from() + (long) i * WINDOW_BYTES, WINDOW_BYTES);
      if (window.from() < recentStart()
          && loaded.find(window) == null
          && !cache.isResident(window.from(), writtenEnd(window))) {
        var _ = start(window, true);
      }
    }
  }

  private CompletableFuture<Void> start(Range range, boolean throttled) {
    CompletableFuture<Void> load = new CompletableFuture<>();
    List<Range> evicted = loaded.add(range, load);
    long waitNanos = throttled ? budget.reserve(range.sizeBytes()) : 0;
    if (waitNanos > 0) {
      throttledNanos.addAndGet(waitNanos);
      time.sleep(Duration.ofNanos(waitNanos));
    }
    try {
      if (range.sizeBytes() == WINDOW_BYTES && budget.isLimiting()) {
        serialReadAhead.execute(() -> runAndYield(range, evicted, load));
      } else {
        threads.execute(() -> run(range, evicted, load));
      }
    } catch (RejectedExecutionException e) {
      load.completeExceptionally(e);
      throw new StorageException.Closed();
    }
    return load;
  }

  /**
   * Loads a range, and then leaves the disk to the log for a quarter of the load's time. A sync
   * consists of up to four consecutive requests, each of which would otherwise wait behind another
   * window.
   */
  private void runAndYield(Range range, List<Range> evicted, CompletableFuture<Void> load) {
    long start = time.nanos();
    run(range, evicted, load);
    time.sleep(Duration.ofNanos(Math.min((time.nanos() - start) / 4, MAX_YIELD_NANOS)));
  }

  private void run(Range range, List<Range> evicted, CompletableFuture<Void> load) {
    try {
      for (Range old : evicted) {
        for (long chunk = old.from() / CHUNK_BYTES; chunk < old.to() / CHUNK_BYTES; chunk++) {
          checks.set(slot(chunk), 0);
        }
        cache.drop(old.from(), old.to());
      }
      long end = writtenEnd(range);
      long start = stalls.start();
      cache.load(range.from(), end);
      stalls.end(StallCause.BACKLOG, start);
      loadedBytes.addAndGet(Math.max(end - range.from(), 0));
      load.complete(null);
    } catch (IOException | RuntimeException | Error e) {
      load.completeExceptionally(e);
    }
  }

  private long writtenEnd(Range range) {
    return Math.min(range.to(), logEnd.getAsLong());
  }

  /**
   * Encodes the chunk number and the period of a residency check as one value for {@link #checks}.
   * The value is never 0, which marks an unused slot.
   */
  private static long stamp(long chunk, long period) {
    return ((chunk + 1) << PERIOD_BITS) | (period & ((1 << PERIOD_BITS) - 1));
  }

  private static int slot(long chunk) {
    return (int) (chunk % CHECK_SLOTS);
  }

  private static StorageException unreadable(Range range, Throwable cause) {
    return StorageException.retriable(
        "cannot read log positions %s to %s: %s"
            .formatted(range.from(), range.to(), cause.getMessage()),
        "Check the device that holds the data directory.",
        cause);
  }
}
