package io.escrowmq.broker.delays;

import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.writes.WrittenHold;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.engine.HeapScaling;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases delayed messages at their delivery time. In each queue, messages with the same time are
 * released in the order of sending.
 *
 * <p>The store is the source of truth, and holds beyond the horizon are never read. One run at a
 * time owns the {@link DelayWindow}, and alternates between reading a page and releasing a batch.
 * Writes report the holds that they add before the horizon. A timer sleeps until the next hold is
 * due. Thread-safe.
 */
public final class DelayedDelivery implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DelayedDelivery.class);

  /** The most holds in memory, which take 40 MB. */
  private static final long MAX_LOADED = HeapScaling.scale(1_250_000);

  /** Long enough to read a million holds with one delivery time before they are due. */
  private static final long HORIZON_MS = 30_000;

  private static final long HORIZON_STEP_MS = 2_000;
  private static final long MISSED_CHECK_INTERVAL_MS = 60_000;

  private final Storage storage;
  private final BrokerRuntime runtime;
  private final BrokerCounters counters;
  private final DelayWindow window;
  private final DelayReleaser releaser;
  private final Backoff backoff = new Backoff();
  private final ReportedHolds reported = new ReportedHolds();
  private volatile long horizonMs = Long.MIN_VALUE / 2;
  private volatile long loaded;
  private volatile long failing;
  private volatile boolean closed;
  private long missedCheckAtMs = Long.MIN_VALUE;
  private boolean running;
  private long timerAtMs = Long.MAX_VALUE;
  private Registration timer = () -> {};

  public DelayedDelivery(Storage storage, BrokerRuntime runtime, BrokerCounters counters) {
    this(storage, runtime, counters, MAX_LOADED);
  }

  DelayedDelivery(Storage storage, BrokerRuntime runtime, BrokerCounters counters, long maxLoaded) {
    this.storage = storage;
    this.runtime = runtime;
    this.counters = counters;
    this.window = new DelayWindow(storage, maxLoaded);
    this.releaser = new DelayReleaser(storage, window, counters, runtime.time());
  }

  /** Starts by releasing the messages that are already due. */
  public synchronized void start() {
    armAt(runtime.time().nowMs());
  }

  /** Called after a batch with delayed messages has been written. Cheap; never blocks. */
  public synchronized void onScheduled(List<WrittenHold> holds) {
    holds.stream().filter(it -> it.hold().atMs() < horizonMs).forEach(reported::add);
    if (!running && reported.takeAtMs() < timerAtMs) {
      armAt(reported.takeAtMs());
    }
  }

  /** Adds the gauges for metrics. Served from memory. */
  public void addTo(Map<String, Long> statistics) {
    statistics.put("delayed-loaded", loaded);
    statistics.put(BrokerStatistics.DELAYED_FAILING, failing);
  }

  @Override
  public synchronized void close() {
    closed = true;
    timer.close();
  }

  private void armAt(long atMs) {
    // Cap the sleep, because the clock may be set back in the meantime.
    startTimer(atMs, Math.clamp(atMs - runtime.time().nowMs(), 0, HORIZON_STEP_MS));
  }

  private void startTimer(long atMs, long delayMs) {
    if (!closed) {
      timerAtMs = atMs;
      timer.close();
      timer = runtime.scheduler().after(delayMs, this::wake);
    }
  }

  private void wake() {
    synchronized (this) {
      if (running || closed) {
        return;
      }
      running = true;
    }
    runtime.workers().execute(this::run);
  }

  private void run() {
    try {
      boolean busy = true;
      while (busy && !closed) {
        busy = step();
        backoff.reset();
      }
    } catch (RuntimeException e) {
      counters.backgroundErrors.increment();
      if (backoff.pauseMs() == 0 && !closed) {
        LOG.warn(
            "delayed messages cannot be read: {}. They stay in the store, and delivery is retried until it succeeds",
            e.getMessage());
      }
      backoff.onFailure(runtime.time().nowMs());
    } finally {
      scheduleNextRun(releaser.nextAtMs());
    }
  }

  /** Returns whether more work may be due. */
  private boolean step() {
    long nowMs = runtime.time().nowMs();
    boolean clockSetBack = horizonMs - nowMs > HORIZON_MS;
    if (clockSetBack) {
      // The store has the corrected times.
      window.clear();
    }
    if (clockSetBack || nowMs >= nextAdvanceMs()) {
      // The horizon advances before the read, so that a new hold is either read or reported.
      horizonMs = nowMs + HORIZON_MS;
    }
    window.read(horizonMs);
    reported.moveTo(window, storage);
    loaded = window.trim();
    boolean attempted = releaser.releaseDue(nowMs);
    long before = failing;
    failing = releaser.failingCount();
    if (before > 0 && failing == 0) {
      LOG.info("delivery of delayed messages has resumed");
    }
    if (attempted || window.hasUnread(horizonMs)) {
      return true;
    }
    long steadyMs = runtime.time().steadyMs();
    if (failing == 0 && steadyMs >= missedCheckAtMs) {
      missedCheckAtMs = steadyMs + MISSED_CHECK_INTERVAL_MS;
      window.rewindToMissed(nowMs - HORIZON_STEP_MS);
    }
    return window.hasUnread(horizonMs);
  }

  private long nextAdvanceMs() {
    return horizonMs - HORIZON_MS + HORIZON_STEP_MS;
  }

  private synchronized void scheduleNextRun(long releaseAtMs) {
    running = false;
    if (backoff.pauseMs() > 0) {
      // Only a new hold that is due earlier than the reported ones shortens the pause.
      startTimer(Math.min(backoff.retryAtMs(), reported.takeAtMs()), backoff.pauseMs());
    } else {
      armAt(Math.min(Math.min(releaseAtMs, reported.takeAtMs()), nextAdvanceMs()));
    }
  }
}
