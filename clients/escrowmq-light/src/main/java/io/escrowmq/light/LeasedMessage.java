package io.escrowmq.light;

import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.LeaseReceipt;
import io.escrowmq.light.internal.StoredMessage;
import io.escrowmq.light.internal.receiving.FetchedBatch;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * A message that is popped from a broker that takes no reports. A renewal replaces the receipt, so
 * the next request about the message waits for a pending renewal. Thread-safe and non-blocking.
 */
final class LeasedMessage extends InFlightMessage {

  /**
   * The lease time that makes the broker redeliver a message immediately. The value is not 0, which
   * a broker interprets as the backoff of the group's retry policy.
   */
  private static final Duration IMMEDIATE_REDELIVERY = Duration.ofMillis(1);

  /** Two renewals in a row may fail before the lease expires. */
  private static final int RENEWALS_PER_LEASE = 3;

  private final ListenerPool pool;
  private final AckBatcher broker;

  /** The latest receipt that the broker has confirmed. */
  private volatile LeaseReceipt receipt;

  private volatile boolean lost;

  /** The pending or last renewal. This field and {@code settled} are guarded by {@code this}. */
  private CompletableFuture<?> renewal = ClientFutures.DONE;

  private boolean settled;
  private long renewedNanos;

  LeasedMessage(
      StoredMessage message,
      FetchedBatch batch,
      Received.Origin origin,
      LeaseReceipt receipt,
      ListenerPool pool,
      AckBatcher broker) {
    super(message, pool.invoker().scopeOf(message, origin.broker()), batch, origin, null);
    this.receipt = receipt;
    this.pool = pool;
    this.broker = broker;
    this.renewedNanos = batch.fetchedNanos();
  }

  /** An ordered pop gets a queue only when the messages of earlier pops have left it. */
  @Override
  public Object source() {
    return origin().ordered() ? batch() : broker;
  }

  @Override
  public boolean isValid(long nowNanos) {
    return !lost && receipt.expiryNanos() - nowNanos > 0;
  }

  /** Renews the lease when due, and returns false once the message is settled. */
  boolean renewIfDue(long nowNanos) {
    if (nowNanos - renewedNanos >= pool.listening().leaseTime().toNanos() / RENEWALS_PER_LEASE) {
      renewedNanos = nowNanos;
      Future<?> unused = pool.lock().get(this::confirm);
    }
    synchronized (this) {
      return !settled;
    }
  }

  @Override
  public synchronized CompletableFuture<?> confirm() {
    if (!settled && !lost && renewal.isDone()) {
      CompletableFuture<Boolean> done = new CompletableFuture<>();
      renewal = done;
      pool.lock().afterUnlock(() -> renew(done));
    }
    return renewal;
  }

  private void renew(CompletableFuture<Boolean> done) {
    // A failed request is ignored: the lease keeps its expiry, and the next renewal may succeed.
    ClientFutures.whenComplete(
        broker.changeLease(receipt, pool.listening().leaseTime(), null, false),
        (changed, failure) -> {
          if (changed != null) {
            changed.ifPresentOrElse(fresh -> receipt = fresh, () -> lost = true);
          }
          done.complete(true);
        });
  }

  @Override
  protected void acknowledge(boolean awaited) {
    settle(() -> broker.acknowledge(receipt, awaited));
  }

  @Override
  protected void giveBack() {
    if (isValid(broker.clock().nanos())) {
      settle(() -> broker.redeliverAfter(receipt, IMMEDIATE_REDELIVERY, null, false));
    } else {
      settle(pool.requests()::decrementAndGet);
    }
  }

  /** Settles the message as failed; see {@link AckBatcher#changeLease}. */
  void retryLater(Duration pause, FailureSummary failure, boolean isDefault) {
    settle(() -> broker.redeliverAfter(receipt, pause, failure, isDefault));
  }

  private void settle(Runnable action) {
    CompletableFuture<?> last;
    synchronized (this) {
      settled = true;
      last = renewal;
    }
    pool.requests().incrementAndGet();
    pool.lock().afterUnlock(() -> ClientFutures.whenComplete(last, (_, _) -> action.run()));
  }
}
