package io.escrowmq.broker.operating;

import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Sample;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.State;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.TransactionCoordinator;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Shares large samples of undecided transactions among scrapes, findings and the console. A sample
 * is read again after a minute, or when the number of transactions has changed by a tenth.
 * Thread-safe; blocks.
 */
final class TransactionSampleCache {

  private static final int MIN_CACHED_ENTRIES = 500;
  private static final long MAX_AGE_MS = 60_000;

  private final TransactionCoordinator coordinator;
  private final TimeSource time;
  private final Map<State, Cached> byState = new EnumMap<>(State.class);

  private record Cached(Sample sample, long total, long atNanos) {}

  TransactionSampleCache(TransactionCoordinator coordinator, TimeSource time) {
    this.coordinator = coordinator;
    this.time = time;
  }

  synchronized Sample get(State state, Supplier<Sample> reader) {
    long nowNanos = time.nanos();
    Cached cached = byState.get(state);
    if (cached != null) {
      long ageMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - cached.atNanos());
      if (ageMs < MAX_AGE_MS && Math.abs(total(state) - cached.total()) < cached.total() / 10) {
        return new Sample(cached.sample().entries(), ageMs);
      }
      byState.remove(state);
    }
    Sample sample = reader.get();
    if (sample.entries().size() >= MIN_CACHED_ENTRIES) {
      byState.put(state, new Cached(sample, total(state), nowNanos));
    }
    return sample;
  }

  private long total(State state) {
    return coordinator
        .statistics()
        .getOrDefault(
            state == State.PARKED
                ? BrokerStatistics.TRANSACTIONS_PARKED
                : BrokerStatistics.TRANSACTIONS_OPEN,
            0L);
  }
}
