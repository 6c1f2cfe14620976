package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.TimeSource;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a client with much data in flight shares the broker with other senders. The store
 * writes in order of arrival, so such a client delays the others by the time that its data takes.
 * While no client is watched, a send costs the read of one field. Thread-safe.
 */
public final class SenderContention {

  /** How long a send of another client counts. */
  static final long SHARED_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * A client that has not asked for this long has ended its burst, and competes with no later send.
   */
  private static final long WATCH_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final TimeSource time;
  private volatile @Nullable InetSocketAddress watched;
  private volatile long askedNanos;
  private volatile long sharedUntilNanos;

  public SenderContention(TimeSource time) {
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
   * Returns whether another client has sent during this client's recent bursts, and watches for
   * further sends.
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
