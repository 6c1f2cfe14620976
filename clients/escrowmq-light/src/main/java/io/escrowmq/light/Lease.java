package io.escrowmq.light;

import io.escrowmq.light.internal.Receipt;
import io.escrowmq.light.internal.StoredMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A popped message that is leased to this client. A renewal replaces the receipt, so the next request about the message waits for a pending renewal. Thread-safe and non-blocking.
 */
final class Lease implements Held {

  /**
   * Not 0, which a broker interprets as the backoff of the group's retry policy.
   */
  private static final Duration AT_ONCE = Duration.ofMillis(1);

  private final StoredMessage message;
  private final Settlements broker;

  /**
   * The latest receipt that the broker has confirmed.
   */
  private volatile Receipt receipt;

  private volatile boolean lost;

  /**
   * This field and the next are guarded by {@code this}.
   */
  private CompletableFuture<?> renewal = Futures.DONE;

  private boolean ended;

  Lease(StoredMessage message, Receipt receipt, Settlements broker) {
    this.message = message;
    this.receipt = receipt;
    this.broker = broker;
  }

  @Override
  public StoredMessage message() {
    return message;
  }

  @Override
  public Link broker() {
    return broker.link();
  }

  @Override
  public boolean isValid() {
    return !lost && receipt.endsNanos() - broker.clock().nanos() > 0;
  }

  @Override
  public void renew(Duration time) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    synchronized (this) {
      if (ended || lost || !renewal.isDone()) {
        return;
      }
      renewal = done;
    }
    // Without a response, the lease keeps its previous expiry, and the next renewal may succeed.
    Futures.then(
        broker.change(receipt, time),
        (changed, failure) -> {
          if (changed != null) {
            changed.ifPresentOrElse(fresh -> receipt = fresh, () -> lost = true);
          }
          done.complete(true);
        });
  }

  @Override
  public void acknowledge() {
    end(() -> broker.acknowledge(receipt));
  }

  @Override
  public void giveBack() {
    end(() -> broker.giveBack(receipt, AT_ONCE));
  }

  @Override
  public boolean retryLater(int attempt, Optional<Duration> pause) {
    end(() ->
        broker.giveBack(
            receipt, pause.orElseGet(() -> broker.listening().usualPauseAfter(attempt))));
    return true;
  }

  @Override
  public void drop() {
    end(broker::dropped);
  }

  private void end(Runnable lastWord) {
    CompletableFuture<?> last;
    synchronized (this) {
      ended = true;
      last = renewal;
    }
    if (last.isDone()) {
      lastWord.run();
    } else {
      Futures.then(last, (done, failure) -> lastWord.run());
    }
  }
}
