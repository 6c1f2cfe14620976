package io.escrowmq.light;

import io.escrowmq.light.internal.Receipt;
import io.escrowmq.light.internal.StoredMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A message that this client has for a time. A renewal replaces its receipt, so whatever is told
 * the broker next waits for that. Thread-safe; nothing here blocks.
 */
final class Lease implements Held {

  /** To a broker 0 would mean the pause of the group's retry policy. */
  private static final Duration AT_ONCE = Duration.ofMillis(1);

  private final StoredMessage message;
  private final Settlements broker;

  /** The newest one that the broker has confirmed. */
  private volatile Receipt receipt;

  private volatile boolean lost;

  /** Guarded by this object, as is the next one. */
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
    // Without an answer the lease lasts as long as it did, and the next renewal may succeed.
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
