package io.escrowmq.light;

import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.LeaseReceipt;
import io.escrowmq.light.internal.StoredMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A popped message that is leased to this client. A renewal replaces the receipt, so the next
 * request about the message waits for a pending renewal. Thread-safe; only {@link #confirm} blocks.
 */
final class LeasedMessage implements InFlightMessage {

  /**
   * The lease time that makes the broker redeliver a message immediately. The value is not 0, which
   * a broker interprets as the backoff of the group's retry policy.
   */
  private static final Duration IMMEDIATE_REDELIVERY = Duration.ofMillis(1);

  /** Without a response in this time, the lease's expiry decides. */
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(3);

  private final StoredMessage message;
  private final AckBatcher broker;

  /** The latest receipt that the broker has confirmed. */
  private volatile LeaseReceipt receipt;

  private volatile boolean lost;

  /** The pending or last renewal. This field and {@code settled} are guarded by {@code this}. */
  private CompletableFuture<?> renewal = ClientFutures.DONE;

  private boolean settled;

  LeasedMessage(StoredMessage message, LeaseReceipt receipt, AckBatcher broker) {
    this.message = message;
    this.receipt = receipt;
    this.broker = broker;
  }

  @Override
  public StoredMessage message() {
    return message;
  }

  @Override
  public ServerChannel broker() {
    return broker.channel();
  }

  @Override
  public boolean isValid() {
    return !lost && receipt.expiryNanos() - broker.clock().nanos() > 0;
  }

  @Override
  public void renew(Duration time) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    synchronized (this) {
      if (settled || lost || !renewal.isDone()) {
        return;
      }
      renewal = done;
    }
    // A failed request is ignored: the lease keeps its expiry, and the next renewal may succeed.
    ClientFutures.whenComplete(
        broker.changeLease(receipt, time, null, false),
        (changed, failure) -> {
          if (changed != null) {
            changed.ifPresentOrElse(fresh -> receipt = fresh, () -> lost = true);
          }
          done.complete(true);
        });
  }

  @Override
  public void confirm(Duration time) {
    renew(time);
    CompletableFuture<?> pending;
    synchronized (this) {
      pending = renewal;
    }
    ClientFutures.awaitCompletion(pending, CONFIRMATION_TIMEOUT.toNanos());
  }

  @Override
  public void acknowledge() {
    settle(() -> broker.acknowledge(receipt));
  }

  @Override
  public void redeliverNow() {
    settle(() -> broker.redeliverAfter(receipt, IMMEDIATE_REDELIVERY, null, false));
  }

  @Override
  public boolean retryLater(int attempt, Optional<Duration> pause, FailureSummary failure) {
    settle(() ->
        broker.redeliverAfter(
            receipt,
            pause.orElseGet(() -> broker.listening().defaultBackoffAfter(attempt)),
            failure,
            pause.isEmpty()));
    return true;
  }

  @Override
  public void drop() {
    settle(broker::dropped);
  }

  private void settle(Runnable action) {
    CompletableFuture<?> last;
    synchronized (this) {
      settled = true;
      last = renewal;
    }
    if (last.isDone()) {
      action.run();
    } else {
      ClientFutures.whenComplete(last, (done, failure) -> action.run());
    }
  }
}
