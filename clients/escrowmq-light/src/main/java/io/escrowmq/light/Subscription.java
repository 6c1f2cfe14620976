package io.escrowmq.light;

import io.escrowmq.light.internal.GracefulShutdown;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running listener. The subscription survives outages and waits for a topic that does not exist
 * yet. Thread-safe.
 */
public final class Subscription implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Subscription.class);

  private static final long TICK_INTERVAL_MS = 100;

  private static final long POLL_INTERVAL_MS = 2;

  /**
   * How long closing waits for the last messages to be settled after it has aborted the calls.
   * Leaving the group may then take three times as long.
   */
  private static final long LEAVE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ClientContext clientContext;
  private final Listening listening;
  private final ListenerPool listenerPool;
  private final Source source;
  private final Consumer<Subscription> onClose;
  private volatile @Nullable Future<?> tick;

  /** The end of the wait for running calls. Guarded by {@code this}. */
  private OptionalLong closeDeadlineNanos = OptionalLong.empty();

  /** Fetches the messages of a subscription. Thread-safe and non-blocking. */
  interface Source {

    /** Performs periodic work. Called on the timer thread, ten times per second. */
    void tick(long nowNanos);

    /** Called when the listener pool may have capacity for more messages. */
    void resume();

    /**
     * Whether the source has determined its start position, or has found that the topic does not
     * exist yet.
     */
    boolean hasStarted();

    /** Returns the failure that prevents receiving from some or all brokers. */
    Optional<ClientException> currentFailure();

    /** Called when the subscription begins to close. */
    default void beginToClose() {}

    /** Sends the final requests to the brokers and leaves the group. */
    CompletableFuture<?> leave();
  }

  Subscription(
      ClientContext clientContext,
      Listening listening,
      ListenerPool.BatchListener batchListener,
      Consumer<Subscription> onClose) {
    this.clientContext = clientContext;
    this.listening = listening;
    this.onClose = onClose;
    this.listenerPool = new ListenerPool(clientContext, listening, batchListener, this::resume);
    this.source =
        listening.isPop()
            ? new PopSource(clientContext, listenerPool)
            : new PullSource(clientContext, listenerPool);
  }

  void start() {
    listenerPool.start();
    tick = clientContext.transport().scheduleRepeating(TICK_INTERVAL_MS, this::tick);
  }

  private void resume() {
    source.resume();
  }

  private void tick() {
    listenerPool.tick();
    source.tick(clientContext.clock().nanos());
  }

  /**
   * Waits until the subscription has started or reports {@link #lastError}. Waiting is optional,
   * because the subscription keeps retrying; however, a broadcast receives only messages sent after
   * the start.
   *
   * @return false if the timeout expired first or the calling thread is interrupted
   */
  public boolean awaitStart(Duration timeout) {
    long deadline = clientContext.clock().nanos() + timeout.toNanos();
    while (!source.hasStarted() && source.currentFailure().isEmpty()) {
      if (deadline - clientContext.clock().nanos() <= 0 || Thread.currentThread().isInterrupted()) {
        return false;
      }
      clientContext.clock().trySleep(POLL_INTERVAL_MS);
    }
    return true;
  }

  /**
   * For health checks: returns the reason why the subscription is not receiving from some or all
   * brokers, which is a rejection, no response within the client's timeout, or threads that do not
   * return from aborted calls. Empty if the subscription is healthy, including when the topic does
   * not exist yet.
   */
  public Optional<ClientException> lastError() {
    return source.currentFailure().or(listenerPool::currentFailure);
  }

  /**
   * Stops fetching, gives the queues and the unstarted messages back, and waits up to 20 s for the
   * running calls. Then aborts these calls, and gives their messages back too. No message loses an
   * attempt. When called from a listener, returns immediately and closes in the background.
   */
  @Override
  public void close() {
    close(GracefulShutdown.TIMEOUT);
  }

  /**
   * Like {@link #close()}, but waits this long for the running calls. A later call with a shorter
   * time shortens the wait.
   *
   * @param wait {@code ChronoUnit.FOREVER.getDuration()} for no limit
   */
  public void close(Duration wait) {
    beginToClose();
    long nanos = Math.min(Long.MAX_VALUE / 4, TimeUnit.NANOSECONDS.convert(wait));
    GracefulShutdown.run(clientContext.clock(), _ -> finish(clientContext.clock().nanos() + nanos));
  }

  /** Returns why the subscription has paused, after an exception of {@link Listening#pauseOn}. */
  public Optional<String> pauseReason() {
    return listenerPool.pauseReason();
  }

  void beginToClose() {
    listenerPool.beginToClose();
    source.beginToClose();
  }

  /** Stops the subscription's threads without waiting. */
  void abandon() {
    listenerPool.abort();
    Optional.ofNullable(tick).ifPresent(task -> task.cancel(false));
    onClose.accept(this);
  }

  void finish(long deadlineNanos) throws InterruptedException {
    limitClosing(deadlineNanos);
    CompletableFuture<?> left;
    try {
      if (!settle()) {
        log.warn("{} closed with unfinished messages; they will be redelivered", listenerPool);
      }
    } finally {
      abandon();
      left = source.leave(); // even if interrupted: otherwise the queues would not be reassigned
    }
    if (!ClientFutures.awaitCompletion(left, 3 * LEAVE_TIMEOUT_NANOS)) {
      log.debug("{} remains a group member until its connection closes", listening);
    }
  }

  /** Returns false if a call had to be aborted, or a broker lacks an outcome. */
  private boolean settle() throws InterruptedException {
    boolean finished = listenerPool.awaitCalls(this::closeDeadline);
    listenerPool.abort();
    long abortedNanos = clientContext.clock().nanos();
    if (!finished && !listenerPool.awaitCalls(() -> abortedNanos + LEAVE_TIMEOUT_NANOS)) {
      listenerPool.abandonCalls();
    }
    limitClosing(abortedNanos + GracefulShutdown.TIMEOUT.toNanos());
    long leastNanos = abortedNanos + 3 * LEAVE_TIMEOUT_NANOS;
    return listenerPool.awaitRequests(() -> leastNanos + Math.max(0, closeDeadline() - leastNanos))
        && finished;
  }

  private synchronized void limitClosing(long deadlineNanos) {
    if (closeDeadlineNanos.isEmpty() || deadlineNanos - closeDeadlineNanos.getAsLong() < 0) {
      closeDeadlineNanos = OptionalLong.of(deadlineNanos);
    }
  }

  private synchronized long closeDeadline() {
    return closeDeadlineNanos.orElseThrow();
  }
}
