package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.TimeSource;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a client with much data in flight shares the broker with other senders. The store
 * writes in order of arrival, so the other senders wait until that client's data is written. A call
 * of {@link #hasOtherSenders} starts watching for sends of other clients; while no client is
 * watched, a send costs only the read of one field. Thread-safe.
 */
public final class SenderContentionDetector {

  /** How long {@link #hasOtherSenders} returns true after another client has sent a message. */
  static final long SHARED_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * The watched client's burst counts as ended this long after the last call of {@link
   * #hasOtherSenders}. Later sends of other clients are not contention.
   */
  private static final long WATCH_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final TimeSource time;
  private volatile @Nullable InetSocketAddress watched;
  private volatile long askedNanos;
  private volatile long sharedUntilNanos;

  public SenderContentionDetector(TimeSource time) {
    this.time = time;
    this.sharedUntilNanos = time.nanos();
  }

  /** Records a new message of the client with this address. */
  public void onSend(InetSocketAddress client) {
    InetSocketAddress heavy = watched;
    if (heavy != null && !heavy.equals(client)) {
      watched = null;
      long nowNanos = time.nanos();
      if (nowNanos - askedNanos < WATCH_NANOS) {
        sharedUntilNanos = nowNanos + SHARED_NANOS;
      }
    }
  }

  /**
   * Returns whether, within the last {@code SHARED_NANOS}, another client has sent a message during
   * a burst of the watched client. Starts watching the given client if none is watched.
   */
  public boolean hasOtherSenders(InetSocketAddress client) {
    long nowNanos = time.nanos();
    askedNanos = nowNanos;
    if (watched == null) {
      watched = client;
    }
    return sharedUntilNanos - nowNanos > 0;
  }
}
