package io.escrowmq.light;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running listener. The subscription survives outages and waits for a topic that does not exist yet. Thread-safe.
 */
public final class Subscription implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Subscription.class);

  private static final long CARE_MS = 100;

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private static final String HANGS =
      "the listener has not returned for 30 minutes; a thread dump shows what it waits for";

  /**
   * The time allowed for the final requests to brokers, after the listeners' grace period.
   */
  private static final long FAREWELL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Session session;
  private final Listening listening;
  private final Workers workers;
  private final Source source;
  private final Consumer<Subscription> onClose;
  private volatile @Nullable Future<?> care;
  private boolean hung;

  Subscription(
      Session session,
      Listening listening,
      Workers.Calling calling,
      Consumer<Subscription> onClose) {
    this.session = session;
    this.listening = listening;
    this.onClose = onClose;
    this.workers = new Workers(session, listening, calling, this::resume);
    this.source = listening.pops() ? new Pops(session, workers) : new Pulls(session, workers);
  }

  void start() {
    workers.start();
    care = session.transport().every(CARE_MS, this::care);
  }

  private void resume() {
    source.resume();
  }

  private void care() {
    workers.care();
    source.care(session.clock().nanos());
    boolean hangs = workers.hangs();
    if (hangs && !hung) {
      log.warn("{} is stalled: {}", listening, HANGS);
    }
    hung = hangs;
  }

  /**
   * Waits until the subscription has started or reports {@link #trouble}. Waiting is optional, because the subscription keeps retrying; however, a broadcast receives only messages sent after the start.
   * @return false if the timeout expired first or the calling thread is interrupted
   */
  public boolean awaitStart(Duration patience) {
    long deadline = session.clock().nanos() + patience.toNanos();
    while (!source.hasStarted() && source.trouble().isEmpty()) {
      if (deadline - session.clock().nanos() <= 0 || Thread.currentThread().isInterrupted()) {
        return false;
      }
      LockSupport.parkNanos(LOOK_NANOS);
    }
    return true;
  }

  /**
   * For health checks: returns the reason why the subscription is not receiving from some or all brokers, which is a rejection, no response within the client's timeout, or a stalled listener. Empty if the subscription is healthy, including when the topic does not exist yet.
   */
  public Optional<ClientException> trouble() {
    return workers.hangs()
        ? Optional.of(new ClientException(ClientException.Kind.BUSY, HANGS))
        : source.trouble();
  }

  /**
   * Stops fetching and waits up to 20 s until the fetched messages are processed and acknowledged. Then interrupts the listener and returns the remaining messages to the broker. With {@link Listening#byQueue}, no further message is started. When called from a listener, returns immediately and closes in the background.
   */
  @Override
  public void close() {
    beginToClose();
    Closing.run(session.clock(), this::finish);
  }

  void beginToClose() {
    workers.beginToClose();
    source.beginToClose();
  }

  /**
   * Stops the subscription's threads without waiting.
   */
  void abandon() {
    workers.abandon();
    Optional.ofNullable(care).ifPresent(task -> task.cancel(false));
    onClose.accept(this);
  }

  void finish(long deadlineNanos) throws InterruptedException {
    CompletableFuture<?> left;
    try {
      try {
        workers.awaitSettled(deadlineNanos);
      } finally {
        abandon();
      }
      if (!workers.awaitSettled(session.clock().nanos() + FAREWELL_NANOS)) {
        log.warn("{} closed with unfinished messages; they will be redelivered", workers);
      }
    } finally {
      left = source.leave(); // even if interrupted: otherwise the queues would not be reassigned
    }
    if (!Futures.endsInTime(left, 3 * FAREWELL_NANOS)) {
      log.debug("{} remains a group member until its connection closes", listening);
    }
  }
}
