package io.escrowmq.protocol.mqtt;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Decides which messages wait briefly, like those of a Kafka producer with {@code linger.ms}, to
 * share one write with the messages of other clients. A sync of the store and the thread wake-ups
 * around it cost several times as much as a small message.
 *
 * <p>A message waits only if other messages are likely to arrive, and if its client has not sent a
 * message recently. A client that sends its next message after each acknowledgement is therefore
 * not slowed down. Thread-safe.
 */
final class PublishLingerPolicy {
  /**
   * The length of the window in which the message rate is measured, as a multiple of the linger
   * time.
   */
  private static final int WINDOW_LINGERS = 10;

  private static final int MIN_MESSAGES_PER_LINGER = 2;

  /**
   * A message may wait only if its client has sent nothing for this multiple of the linger time.
   */
  private static final int QUIET_LINGERS = 5;

  private final long lingerNanos;
  private final TimeSource time;
  private final Runnable flush;
  private final AtomicBoolean flushScheduled = new AtomicBoolean();
  private long windowStartNanos;
  private int messagesInWindow;
  private boolean busy;

  /**
   * Creates the policy of one listener.
   *
   * @param linger the longest time for which a message waits; zero for no waiting
   */
  PublishLingerPolicy(Duration linger, TimeSource time, Runnable flush) {
    this.lingerNanos = linger.toNanos();
    this.time = time;
    this.flush = flush;
    this.windowStartNanos = time.nanos();
  }

  /** The timing of one connection's messages. Confined to the connection's event loop. */
  final class Client {
    private long lastMessageNanos = time.nanos();
    private long burstStartNanos;
    private boolean inBurst;

    /** Records a message, and returns whether the message may wait. */
    boolean mayWait() {
      if (lingerNanos == 0) {
        return false;
      }
      long nowNanos = time.nanos();
      if (nowNanos - lastMessageNanos >= QUIET_LINGERS * lingerNanos) {
        burstStartNanos = nowNanos;
        inBurst = countAndCheckBusy(nowNanos);
      }
      lastMessageNanos = nowNanos;
      // The client's further messages within the linger time wait too. Writing one of them
      // immediately would also flush the waiting messages of all other clients.
      return inBurst && nowNanos - burstStartNanos < lingerNanos;
    }
  }

  private synchronized boolean countAndCheckBusy(long nowNanos) {
    long elapsedNanos = nowNanos - windowStartNanos;
    if (elapsedNanos >= WINDOW_LINGERS * lingerNanos) {
      busy = messagesInWindow >= MIN_MESSAGES_PER_LINGER * (elapsedNanos / lingerNanos);
      windowStartNanos = nowNanos;
      messagesInWindow = 0;
    }
    messagesInWindow++;
    return busy;
  }

  /**
   * Schedules a flush after the linger time, unless one is scheduled. Call after a message was
   * buffered.
   *
   * @param eventLoop the caller's own event loop, on which setting a timer needs no thread wake-up
   */
  void scheduleFlush(ScheduledExecutorService eventLoop) {
    if (flushScheduled.compareAndSet(false, true)) {
      var _ = eventLoop.schedule(this::onTimer, lingerNanos, TimeUnit.NANOSECONDS);
    }
  }

  private void onTimer() {
    flushScheduled.set(false);
    flush.run();
  }
}
