package io.escrowmq.light.internal;

import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs one failed asynchronous send a minute, because an application may ignore the futures.
 * Thread-safe.
 */
public final class AsyncFailureLog {
  private static final Logger log = LoggerFactory.getLogger(AsyncFailureLog.class);
  private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final ClientClock clock;
  private long loggedNanos;
  private long failures;

  public AsyncFailureLog(ClientClock clock) {
    this.clock = clock;
  }

  /** Counts a failure, and logs it if a line is due. */
  public synchronized void add(Exception failure) {
    long nowNanos = clock.nanos();
    if (++failures == 1 || nowNanos - loggedNanos >= INTERVAL_NANOS) {
      loggedNanos = nowNanos;
      log.warn("An asynchronous send failed ({} so far): {}", failures, failure.getMessage());
    }
  }
}
