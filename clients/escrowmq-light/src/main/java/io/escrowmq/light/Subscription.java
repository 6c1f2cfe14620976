package io.escrowmq.light;

import java.time.Duration;
import java.util.Optional;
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

  private static final String STALLED_MESSAGE =
      "the listener has not returned for 30 minutes; a thread dump shows what it waits for";

  /**
   * How long closing waits for the last messages to be settled after it has interrupted the
   * listeners. Leaving the group may then take three times as long.
   */
  private static final long LEAVE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ClientContext clientContext;
  private final Listening listening;
  private final ListenerPool listenerPool;
  private final SubscriptionSource source;
  private final Consumer<Subscription> onClose;
  private volatile @Nullable Future<?> tick;
  private boolean wasStalled;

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
    boolean stalled = listenerPool.isStalled();
    if (stalled && !wasStalled) {
      log.warn("{} is stalled: {}", listening, STALLED_MESSAGE);
    }
    wasStalled = stalled;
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
   * brokers, which is a rejection, no response within the client's timeout, or a stalled listener.
   * Empty if the subscription is healthy, including when the topic does not exist yet.
   */
  public Optional<ClientException> lastError() {
    return listenerPool.isStalled()
        ? Optional.of(new ClientException(ClientException.Kind.BUSY, STALLED_MESSAGE))
        : source.currentFailure();
  }

  /**
   * Stops fetching and waits up to 20 s until the fetched messages are processed and acknowledged.
   * Then interrupts the listener and returns the remaining messages to the broker. With {@link
   * Listening#byQueue}, waits only for the listener calls that are already running. When called
   * from a listener, returns immediately and closes in the background.
   */
  @Override
  public void close() {
    beginToClose();
    GracefulShutdown.run(clientContext.clock(), this::finish);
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
    return Optional.empty();
  }

  void beginToClose() {
    listenerPool.beginToClose();
    source.beginToClose();
  }

  /** Stops the subscription's threads without waiting. */
  void abandon() {
    listenerPool.abandon();
    Optional.ofNullable(tick).ifPresent(task -> task.cancel(false));
    onClose.accept(this);
  }

  void finish(long deadlineNanos) throws InterruptedException {
    CompletableFuture<?> left;
    try {
      try {
        listenerPool.awaitSettled(deadlineNanos);
      } finally {
        abandon();
      }
      if (!listenerPool.awaitSettled(clientContext.clock().nanos() + LEAVE_TIMEOUT_NANOS)) {
        log.warn("{} closed with unfinished messages; they will be redelivered", listenerPool);
      }
    } finally {
      left = source.leave(); // even if interrupted: otherwise the queues would not be reassigned
    }
    if (!ClientFutures.awaitCompletion(left, 3 * LEAVE_TIMEOUT_NANOS)) {
      log.debug("{} remains a group member until its connection closes", listening);
    }
  }
}
