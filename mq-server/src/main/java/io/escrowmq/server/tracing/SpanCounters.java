package io.escrowmq.server.tracing;

import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * Limits the number of spans that wait for export, and counts exported and dropped spans. The limit
 * keeps the OpenTelemetry SDK's own queue from overflowing, so every lost span is counted here.
 * Thread-safe.
 */
public final class SpanCounters {

  private final int maxQueued;
  private final AtomicInteger queued = new AtomicInteger();
  private final LongAdder exported = new LongAdder();
  private final LongAdder dropped = new LongAdder();
  private final LongAdder failedExports = new LongAdder();

  SpanCounters(int maxQueued) {
    this.maxQueued = maxQueued;
  }

  /**
   * Reserves a slot in the export queue for a span, or counts the span as dropped and returns
   * false.
   */
  boolean tryQueue() {
    boolean hasRoom = queued.getAndUpdate(count -> Math.min(count + 1, maxQueued)) < maxQueued;
    if (!hasRoom) {
      dropped.increment();
    }
    return hasRoom;
  }

  void onExported(int spans) {
    queued.addAndGet(-spans);
    exported.add(spans);
  }

  void onExportFailed(int spans) {
    queued.addAndGet(-spans);
    failedExports.increment();
    dropped.add(spans);
  }

  /** Returns the gauges and counters for metrics, by name. */
  public Map<String, Long> statistics() {
    return Map.of(
        "tracing-queued-spans", (long) queued.get(),
        "tracing-exported-spans-total", exported.sum(),
        "tracing-dropped-spans-total", dropped.sum(),
        "tracing-failed-exports-total", failedExports.sum());
  }
}
