package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.ClockStep;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that the wall clock was put back: while the server runs by the monotonic clock, and over
 * a restart by the store, whose time never goes back. Its listener hears of each step on a thread
 * that may block. A clock that leaps ahead would make all messages old for an engine that knows no
 * better; it may be wrong, so that for a while nothing may be deleted there. Thread-safe.
 */
public final class ClockWatch implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ClockWatch.class);
  private static final long LOOK_MS = 1_000;

  /** Less is not worth a walk through everything that waits. */
  private static final long SMALLEST_STEP_MS = 1_000;

  private static final Duration LEAP = Duration.ofMinutes(10);
  private static final Duration LEAP_BACK = Duration.ofMinutes(1);
  private static final Duration DOUBT = Duration.ofMinutes(15);

  /** Written at each start: the answer says how far the store's time is. */
  private static final String TABLE = "clock";

  private static final Bytes STARTED = Bytes.utf8("started");

  private final Background background;
  private final Consumer<ClockStep> listener;
  private final long beganNanos;
  private long wallMs;
  private long nanos;
  private long doubtedUntilNanos;
  private long evenSinceMs;
  private volatile boolean closed;

  public ClockWatch(Background background, Consumer<ClockStep> listener) {
    this.background = background;
    this.listener = listener;
    this.beganNanos = background.time().nanos();
    this.nanos = beganNanos;
    this.wallMs = background.time().nowMs();
    this.doubtedUntilNanos = beganNanos;
    this.evenSinceMs = wallMs;
  }

  /** Compares with the store once, and with the monotonic clock from now on. */
  public void start(Storage storage) {
    background.workers().execute(() -> compareWith(storage));
    lookLater();
  }

  /** False while messages may look old only because the clock is wrong. */
  public synchronized boolean tellsAges() {
    look();
    return background.time().nanos() - doubtedUntilNanos >= 0;
  }

  /**
   * The wall time of the broker's start or of the clock's last leap: earlier times tell nothing.
   */
  public synchronized long servingSinceMs() {
    look();
    evenSinceMs = Math.min(evenSinceMs, wallMs);
    return evenSinceMs;
  }

  @Override
  public void close() {
    closed = true;
  }

  private void lookLater() {
    background
        .scheduler()
        .after(
            LOOK_MS,
            () -> {
              if (!closed) {
                look();
                lookLater();
              }
            });
  }

  private synchronized void look() {
    long nowNanos = background.time().nanos();
    long nowMs = background.time().nowMs();
    long passedMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - nanos);
    long backMs = wallMs + passedMs - nowMs;
    long atMs = nowMs - passedMs;
    nanos = nowNanos;
    wallMs = nowMs;
    if (-backMs > LEAP.toMillis()) {
      doubtedUntilNanos = nowNanos + DOUBT.toNanos();
      evenSinceMs = nowMs;
      LOG.warn(
          "the clock leapt ahead by {} s: what waits for its time comes earlier. Put it right if it"
              + " is wrong",
          TimeUnit.MILLISECONDS.toSeconds(-backMs));
    }
    if (backMs > LEAP_BACK.toMillis()) {
      evenSinceMs = nowMs;
    }
    if (backMs > SMALLEST_STEP_MS) {
      long upMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - beganNanos);
      tell(new ClockStep(backMs, nowMs + backMs - upMs, atMs));
    }
  }

  private void compareWith(Storage storage) {
    long nowMs = background.time().nowMs();
    Bytes value = Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(nowMs).array());
    long storeMs;
    try {
      storeMs =
          Failures.await(storage.write(WriteBatch.of(new Mutation.Put(TABLE, STARTED, value))))
              .storeTimeMs();
    } catch (StorageException | BrokerException e) {
      LOG.warn(
          "whether the clock was put back while the server was down is unknown: {}",
          e.getMessage());
      return;
    }
    if (storeMs - nowMs > SMALLEST_STEP_MS) {
      tell(new ClockStep(storeMs - nowMs, nowMs, nowMs));
    }
  }

  private void tell(ClockStep step) {
    LOG.warn(
        "the clock was put back by {} s: what waits for its time is planned anew",
        TimeUnit.MILLISECONDS.toSeconds(step.backMs()));
    background.workers().execute(() -> listener.accept(step));
  }
}
