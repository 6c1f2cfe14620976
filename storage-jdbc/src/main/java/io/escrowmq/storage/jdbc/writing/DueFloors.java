package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.HoldKind;
import java.util.EnumMap;
import java.util.Map;

/**
 * Tracks, for each kind of hold, a lower bound of the wake-up times, at which a scan for due holds can start. Without it, the database would scan the index entries of all holds that were decided since it last removed dead entries. Thread-safe.
 */
public final class DueFloors {

  private final Map<HoldKind, Floor> floors = new EnumMap<>(HoldKind.class);

  public DueFloors() {
    for (HoldKind kind : HoldKind.values()) {
      floors.put(kind, new Floor());
    }
  }

  /**
   * Records the wake-up time of a committed hold. Must be called before the hold's receipt is completed.
   */
  public void lower(HoldKind kind, long wakeAtMs) {
    of(kind).lower(wakeAtMs);
  }

  /**
   * Discards all bounds, because they may be wrong.
   */
  public void reset() {
    floors.values().forEach(floor -> floor.lower(Long.MIN_VALUE));
  }

  public Floor of(HoldKind kind) {
    Floor floor = floors.get(kind);
    if (floor == null) {
      throw new IllegalStateException("no floor for " + kind);
    }
    return floor;
  }

  /**
   * The lower bound of one kind.
   */
  public static final class Floor {
    private long knownMs = Long.MIN_VALUE;
    private long lowestSinceMs;
    private boolean looking;

    public synchronized Look begin() {
      boolean raises = !looking;
      if (raises) {
        looking = true;
        lowestSinceMs = Long.MAX_VALUE;
      }
      return new Look(knownMs, raises);
    }

    /**
     * Ends a scan that found no hold before the given time, which is {@link Long#MIN_VALUE} if the scan failed.
     */
    public synchronized void end(Look look, long firstMs) {
      if (look.raises) {
        looking = false;
        knownMs = Math.max(knownMs, Math.min(firstMs, lowestSinceMs));
      }
    }

    private synchronized void lower(long wakeAtMs) {
      knownMs = Math.min(knownMs, wakeAtMs);
      lowestSinceMs = Math.min(lowestSinceMs, wakeAtMs);
    }
  }

  /**
   * The start time of a scan, and whether its result may raise the bound. Only one of several concurrent scans may.
   */
  public record Look(long fromMs, boolean raises) {}
}
