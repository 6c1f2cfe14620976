package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.LateOutcome;
import io.escrowmq.spi.storage.engine.Receipts;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The overdue writes of one component, which cannot rely on its state until their outcomes are
 * known. Thread-safe.
 */
public final class OverdueWrites {

  private final AtomicInteger count = new AtomicInteger();

  /** Records a failed write, if it is overdue. Call after the write's effects are registered. */
  public void track(@Nullable Throwable failure) {
    LateOutcome.of(failure)
        .ifPresent(late -> {
          count.incrementAndGet();
          late.whenKnown((_, _) -> count.decrementAndGet());
        });
  }

  /** Rejects the request while an outcome is unknown. */
  public void requireNone() {
    if (count.get() > 0) {
      throw BrokerExceptions.of(Receipts.behindOverdueWrite());
    }
  }
}
