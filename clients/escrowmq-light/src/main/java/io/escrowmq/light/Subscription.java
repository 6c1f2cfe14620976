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
 * A listener at work. It goes on through outages, and waits for a topic that does not exist yet.
 * Thread-safe.
 */
public final class Subscription implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Subscription.class);

  private static final long CARE_MS = 100;

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private static final String HANGS =
      "the listener has not returned for 30 minutes; a thread dump shows what it waits for";

  /** For the last words to brokers, once listeners have had their time. */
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
      log.warn("{} is held up: {}", listening, HANGS);
    }
    hung = hangs;
  }

  /**
   * Waits until it listens, or has {@link #trouble}. Nobody has to: it goes on trying by itself.
   * But a broadcast gets only what is sent from then on.
   *
   * @return false if the time was up before, or this thread is interrupted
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
   * Why it receives nothing, or not from all brokers, for a health check: a refusal, no answer
   * within the client's time-out, or a listener that hangs. Empty while all is well, also if the
   * topic does not exist yet.
   */
  public Optional<ClientException> trouble() {
    return workers.hangs()
        ? Optional.of(new ClientException(ClientException.Kind.BUSY, HANGS))
        : source.trouble();
  }

  /**
   * Takes no further messages, and waits up to 20 s until those that it has are done and
   * acknowledged. Then it interrupts the listener and gives the rest back. Called by a listener, it
   * returns at once and does that in the background. By queue, it begins no further message.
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

  /** Ends its threads without waiting. */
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
        log.warn("{} has ended with messages unfinished; they come again", workers);
      }
    } finally {
      left = source.leave(); // also in a hurry: nobody else would get its queues
    }
    if (!Futures.endsInTime(left, 3 * FAREWELL_NANOS)) {
      log.debug("{} stays a member until its connection ends", listening);
    }
  }
}
