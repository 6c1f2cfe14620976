package io.escrowmq.spring.boot;

import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.outbox.OutboxStatus;
import io.escrowmq.spring.Outbox;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/** The metrics of the outbox tables, summed over all tenants. Thread-safe. */
final class OutboxMeters implements MeterBinder {
  private static final long MAX_SNAPSHOT_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Supplier<Outbox> outbox;
  private Map<OutboxRelay, OutboxStatus> snapshot = Map.of();
  private long snapshotNanos = System.nanoTime() - MAX_SNAPSHOT_AGE_NANOS;

  // The counts of stopped relays are kept, because a counter must not decrease.
  private long earlierSent;
  private long earlierFailures;

  /**
   * Resolves the outbox at the first reading, because the data source may depend on the registry.
   */
  OutboxMeters(Supplier<Outbox> outbox) {
    this.outbox = outbox;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Gauge.builder("escrowmq.outbox.waiting", () -> values(OutboxStatus::waitingRows).sum())
        .description("Committed rows that are neither sent nor rejected")
        .register(registry);
    Gauge.builder("escrowmq.outbox.rejected", () -> values(OutboxStatus::rejectedRows).sum())
        .description("Rows that an operator must resend or discard")
        .register(registry);
    Gauge.builder("escrowmq.outbox.blocked", () -> values(OutboxStatus::blockedRows).sum())
        .description("Rows that wait behind a rejected row with the same ordering key")
        .register(registry);
    TimeGauge.builder(
            "escrowmq.outbox.oldest.age",
            () -> values(it -> it.oldestAge().toMillis()).max().orElse(0),
            TimeUnit.MILLISECONDS)
        .description("The age of the oldest waiting row")
        .register(registry);
    FunctionCounter.builder("escrowmq.outbox.sent", this, OutboxMeters::sent)
        .description("Messages that this instance has relayed")
        .register(registry);
    FunctionCounter.builder("escrowmq.outbox.failures", this, OutboxMeters::failures)
        .description("Failed attempts of this instance's relays, which are repeated")
        .register(registry);
  }

  private synchronized double sent() {
    return (double) values(OutboxStatus::sentMessages).sum() + earlierSent;
  }

  private synchronized double failures() {
    return (double) values(OutboxStatus::failures).sum() + earlierFailures;
  }

  /** Shares one snapshot among the meters, so that a slow database delays a scrape only once. */
  private synchronized LongStream values(ToLongFunction<OutboxStatus> figure) {
    if (System.nanoTime() - snapshotNanos >= MAX_SNAPSHOT_AGE_NANOS) {
      Map<OutboxRelay, OutboxStatus> current = OutboxRelay.statuses(outbox.get().relays());
      snapshot.forEach((relay, last) -> {
        if (!current.containsKey(relay)) {
          earlierSent += last.sentMessages();
          earlierFailures += last.failures();
        }
      });
      snapshot = current;
      snapshotNanos = System.nanoTime();
    }
    return snapshot.values().stream().mapToLong(figure);
  }
}
