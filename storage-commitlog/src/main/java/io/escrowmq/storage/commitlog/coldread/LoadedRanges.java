package io.escrowmq.storage.commitlog.coldread;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The ranges of the log that cold reads have loaded or are loading, oldest first, up to a total
 * size. That size grows, up to a maximum, to the size that would have saved a repeated load. A
 * single reader thus reuses a few pages, instead of making the system provide new ones.
 * Thread-safe.
 */
final class LoadedRanges {

  /** The log positions from {@code from}, inclusive, to {@code to}, exclusive. */
  record Range(long from, long to) {

    /**
     * Returns the range of the given size that contains the position and is aligned to its size.
     */
    static Range around(long position, long sizeBytes) {
      long from = position - position % sizeBytes;
      return new Range(from, from + sizeBytes);
    }

    long sizeBytes() {
      return to - from;
    }
  }

  private final long maxBytes;
  private final LinkedHashMap<Range, CompletableFuture<Void>> loads = new LinkedHashMap<>();

  /** The value of {@code addedBytes} before each of the latest loads, oldest first. */
  private final LinkedHashMap<Range, Long> history = new LinkedHashMap<>();

  private long addedBytes;
  private long limitBytes;
  private long bytes;

  LoadedRanges(long minBytes, long maxBytes) {
    this.limitBytes = minBytes;
    this.maxBytes = maxBytes;
  }

  /** Returns the load of exactly this range, which may have completed, or null. */
  synchronized @Nullable CompletableFuture<Void> find(Range range) {
    return loads.get(range);
  }

  /** Adds a load as the newest one, and returns the old ranges that no longer fit. */
  synchronized List<Range> add(Range range, CompletableFuture<Void> load) {
    if (limitBytes < maxBytes) {
      growIfRepeated(range);
    }
    if (loads.putLast(range, load) == null) {
      bytes += range.sizeBytes();
    }
    List<Range> evicted = new ArrayList<>();
    while (bytes > limitBytes) {
      Range oldest = loads.pollFirstEntry().getKey();
      bytes -= oldest.sizeBytes();
      evicted.add(oldest);
    }
    return evicted;
  }

  private void growIfRepeated(Range range) {
    Long earlier = history.putLast(range, addedBytes);
    if (earlier != null) {
      limitBytes = Math.max(limitBytes, addedBytes - earlier);
    }
    addedBytes += range.sizeBytes();
    while (addedBytes - history.firstEntry().getValue() > maxBytes) {
      history.pollFirstEntry();
    }
  }
}
