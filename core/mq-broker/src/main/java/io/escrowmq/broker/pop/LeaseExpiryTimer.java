package io.escrowmq.broker.pop;

import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.spi.storage.QueueId;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules and retries the expiry checks of one {@link PopQueue}. Used by one thread at a time.
 */
final class LeaseExpiryTimer {

  private static final Logger LOG = LoggerFactory.getLogger(LeaseExpiryTimer.class);
  private static final long RETRY_DELAY_MS = 1_000;
  private static final long NEVER = Long.MAX_VALUE;

  private final String group;
  private final QueueId queue;
  private final BrokerRuntime runtime;
  private final PopCounters counters;
  private long checkAtMs = NEVER;
  private boolean failed;

  LeaseExpiryTimer(String group, QueueId queue, BrokerRuntime runtime, PopCounters counters) {
    this.group = group;
    this.queue = queue;
    this.runtime = runtime;
    this.counters = counters;
  }

  /** Schedules the task for the next expiry, unless an earlier check is scheduled. */
  void schedule(OptionalLong nextExpiryMs, Runnable task) {
    if (nextExpiryMs.orElse(NEVER) < checkAtMs) {
      checkAtMs = nextExpiryMs.getAsLong();
      // After a failure the same lease is still due, so an immediate check would spin.
      long minDelayMs = failed ? RETRY_DELAY_MS : 0;
      runtime.scheduler().after(Math.max(minDelayMs, checkAtMs - runtime.time().steadyMs()), task);
    }
  }

  /** Runs a check, and logs the first of consecutive failures. */
  void run(Runnable check) {
    checkAtMs = NEVER;
    try {
      check.run();
      failed = false;
    } catch (RuntimeException e) {
      counters.errors.increment();
      if (!failed) {
        LOG.warn("cannot expire the leases of group {} in queue {}; retrying", group, queue, e);
      }
      failed = true;
    }
  }
}
