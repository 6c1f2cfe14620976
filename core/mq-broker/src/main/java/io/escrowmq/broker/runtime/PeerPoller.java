package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a blocking task that reads another shard, with pauses that grow while the task finds no
 * work. Thread-safe.
 */
public final class PeerPoller {

  private static final Logger LOG = LoggerFactory.getLogger(PeerPoller.class);

  private final String description;
  private final BrokerRuntime runtime;
  private final ExponentialBackoff pauses;
  private final BooleanSupplier task;
  private final BooleanSupplier needed;

  /** The wake-ups that have not been handled. The task runs while the number is positive. */
  private final AtomicInteger wakes = new AtomicInteger();

  private volatile Registration timer = () -> {};
  private volatile boolean closed;
  private int idlePolls;
  private boolean failing;

  /**
   * Creates a poller that starts with the first {@link #wake}.
   *
   * @param task returns whether it found work
   */
  public PeerPoller(
      String description, BrokerRuntime runtime, ExponentialBackoff pauses, BooleanSupplier task) {
    this(description, runtime, pauses, task, () -> true);
  }

  /** Creates a poller that waits for the next {@link #wake} once it is no longer needed. */
  public PeerPoller(
      String description,
      BrokerRuntime runtime,
      ExponentialBackoff pauses,
      BooleanSupplier task,
      BooleanSupplier needed) {
    this.description = description;
    this.runtime = runtime;
    this.pauses = pauses;
    this.task = task;
    this.needed = needed;
  }

  /** Ends the current pause. Does not block. */
  public void wake() {
    if (!closed && wakes.getAndIncrement() == 0) {
      runtime.workers().execute(this::run);
    }
  }

  private void run() {
    int handled;
    do {
      handled = wakes.get();
      timer.close();
      idlePolls = poll() ? 0 : Math.min(idlePolls + 1, Long.SIZE);
      if (closed) {
        return;
      }
      if (needed.getAsBoolean()) {
        Duration pause = pauses.delay(idlePolls + 1, runtime.time().nanos());
        timer = runtime.scheduler().afterAbout(pause.toMillis(), this::wake);
      } else {
        idlePolls = 0;
      }
    } while (wakes.addAndGet(-handled) > 0);
  }

  private boolean poll() {
    try {
      boolean found = task.getAsBoolean();
      if (failing) {
        LOG.info("{} has resumed", description);
      }
      failing = false;
      return found;
    } catch (RuntimeException e) {
      if (!failing && !closed) {
        BrokerExceptions.logRetry(LOG, description, e);
      }
      failing = true;
      return false;
    }
  }

  public void close() {
    closed = true;
    timer.close();
  }
}
