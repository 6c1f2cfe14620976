package io.escrowmq.broker.masking;

import java.util.Optional;
import java.util.concurrent.Callable;

/**
 * Marks the current thread's reads as an operator's request to see masked fields. The mark grants
 * nothing without the role UNMASK.
 */
public final class UnmaskScope {

  private static final ScopedValue<String> REASON = ScopedValue.newInstance();

  private UnmaskScope() {}

  /** Runs reads that are audited with this reason. */
  public static <T> T call(String reason, Callable<T> reads) throws Exception {
    return ScopedValue.where(REASON, reason).call(reads::call);
  }

  /** Returns the operator's reason; empty outside of {@link #call}. */
  public static Optional<String> reason() {
    return REASON.isBound() ? Optional.of(REASON.get()) : Optional.empty();
  }
}
