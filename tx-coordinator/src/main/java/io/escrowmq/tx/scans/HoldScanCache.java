package io.escrowmq.tx.scans;

import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares the result of a scan of many holds among scrapes, findings and the console. The scan is
 * repeated after a minute, or when the number of holds has changed by a tenth. Thread-safe; blocks.
 */
public final class HoldScanCache<T> {

  private static final int MIN_CACHED_HOLDS = 500;
  private static final long MAX_AGE_MS = 60_000;

  private final Storage storage;
  private final HoldKind kind;
  private final TimeSource time;
  private @Nullable T cached;
  private long cachedHolds;
  private long cachedAtNanos;

  /** The result of a scan, and the time since that scan. */
  public record Result<T>(T value, long ageMs) {}

  public HoldScanCache(Storage storage, HoldKind kind, TimeSource time) {
    this.storage = storage;
    this.kind = kind;
    this.time = time;
  }

  /** Runs the scan, unless its previous result may be reused. */
  public synchronized Result<T> get(Supplier<T> scan) {
    long holds =
        storage.escrow().counts().entrySet().stream()
            .filter(it -> it.getKey().kind() == kind)
            .mapToLong(Map.Entry::getValue)
            .sum();
    long nowNanos = time.nanos();
    long ageMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - cachedAtNanos);
    if (cached != null && ageMs < MAX_AGE_MS && Math.abs(holds - cachedHolds) < cachedHolds / 10) {
      return new Result<>(cached, ageMs);
    }
    T value = scan.get();
    cached = holds >= MIN_CACHED_HOLDS ? value : null;
    cachedHolds = holds;
    cachedAtNanos = nowNanos;
    return new Result<>(value, 0);
  }
}
