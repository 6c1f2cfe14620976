package io.escrowmq.tx.scans;

import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Optional;

/** Measures the age of the oldest open transaction. Thread-safe; blocks. */
public final class OldestTransactionGauge {
  private static final int SCAN_LIMIT = 10_000;

  private final Storage storage;
  private final TimeSource time;
  private final HoldScanCache<Long> cache;

  public OldestTransactionGauge(Storage storage, TimeSource time) {
    this.storage = storage;
    this.time = time;
    this.cache = new HoldScanCache<>(storage, HoldKind.TRANSACTION, time);
  }

  /** Scans only about {@link #SCAN_LIMIT} holds in id order. Returns 0 if none is open. */
  public long ageMs() {
    return cache.get(this::scan).value();
  }

  private long scan() {
    long nowMs = time.nowMs();
    long oldestMs = 0;
    Optional<HoldId> after = Optional.empty();
    int seen = 0;
    while (seen < SCAN_LIMIT) {
      List<HoldEntry> page = storage.escrow().scan(HoldKind.TRANSACTION, after, 1000);
      if (page.isEmpty()) {
        break;
      }
      for (HoldEntry entry : page) {
        oldestMs = Math.max(oldestMs, nowMs - entry.heldAtMs());
      }
      seen += page.size();
      after = Optional.of(page.getLast().id());
    }
    return oldestMs;
  }
}
