package io.escrowmq.database.store.writing;

import io.escrowmq.spi.storage.HoldKind;
import java.util.EnumMap;
import java.util.Map;

/**
 * Tracks, for each kind of hold, a lower bound of the wake-up times, at which a scan for due holds
 * can start. Without it, the database would scan the index entries of all holds that were decided
 * since it last removed dead entries. Thread-safe.
 */
public final class DueTimeLowerBounds {

  private final Map<HoldKind, LowerBound> lowerBounds = new EnumMap<>(HoldKind.class);

  public DueTimeLowerBounds() {
    for (HoldKind kind : HoldKind.values()) {
      lowerBounds.put(kind, new LowerBound());
    }
  }

  /**
   * Records the wake-up time of a committed hold. Must be called before the hold's receipt is
   * completed.
   */
  public void lower(HoldKind kind, long wakeAtMs) {
    of(kind).lower(wakeAtMs);
  }

  /**
   * Discards all bounds after a lost connection, when the database may have holds that this class
   * has not seen.
   */
  public void reset() {
    lowerBounds.values().forEach(lowerBound -> lowerBound.lower(Long.MIN_VALUE));
  }

  public LowerBound of(HoldKind kind) {
    LowerBound lowerBound = lowerBounds.get(kind);
    if (lowerBound == null) {
      throw new IllegalStateException("no lower bound for " + kind);
    }
    return lowerBound;
  }

  /** The lower bound of one kind. */
  public static final class LowerBound {
    private long knownMs = Long.MIN_VALUE;
    private long lowestSinceMs;
    private boolean scanning;

    public synchronized DueScan begin() {
      boolean raises = !scanning;
      if (raises) {
        scanning = true;
        lowestSinceMs = Long.MAX_VALUE;
      }
      return new DueScan(knownMs, raises);
    }

    /**
     * Ends a scan that found no hold with a wake-up time before {@code firstMs}, and raises the
     * bound if the scan may. Pass {@link Long#MIN_VALUE} if the scan failed.
     */
    public synchronized void end(DueScan scan, long firstMs) {
      if (scan.raises) {
        scanning = false;
        knownMs = Math.max(knownMs, Math.min(firstMs, lowestSinceMs));
      }
    }

    private synchronized void lower(long wakeAtMs) {
      knownMs = Math.min(knownMs, wakeAtMs);
      lowestSinceMs = Math.min(lowestSinceMs, wakeAtMs);
    }
  }

  /**
   * The lowest wake-up time that a scan reads, and whether the scan's result may raise that lower
   * bound. Of several concurrent scans, only the first may raise the bound.
   */
  public record DueScan(long fromMs, boolean raises) {}
}
