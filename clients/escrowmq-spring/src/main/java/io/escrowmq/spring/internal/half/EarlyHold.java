package io.escrowmq.spring.internal.half;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Transaction;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.spring.internal.client.BoundedWait;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * The hold of a transaction's first message, which starts in {@code send} so that the broker works
 * while the transaction runs its remaining statements. Either the commit claims the hold, or the
 * hold is rolled back. Thread-safe.
 */
final class EarlyHold {

  /**
   * An unclaimed hold is rolled back after this time, so that a long transaction neither delays
   * other messages with its ordering key nor uses up its check-backs.
   */
  private static final long MAX_AGE_MS = 2_000;

  private static final long ROLLBACK_WAIT_MS = 1_000;

  private final Transaction transaction;
  private final Set<EarlyHold> unclaimed;
  private final long startedMs;
  private @Nullable ClientException failure;
  private long failedMs;

  private EarlyHold(Transaction transaction, Set<EarlyHold> unclaimed, long startedMs) {
    this.startedMs = startedMs;
    this.transaction = transaction;
    this.unclaimed = unclaimed;
  }

  /**
   * Starts a hold. A failure is reported by {@link #claim}, where it causes a rollback.
   *
   * @param unclaimed a concurrent set; the thread that removes a hold from the set owns the hold
   */
  static EarlyHold start(
      Transaction transaction, Outgoing message, Set<EarlyHold> unclaimed, ClientClock clock) {
    EarlyHold hold = new EarlyHold(transaction, unclaimed, clock.nowMs());
    try {
      transaction.sendAllAsync(List.of(message));
      unclaimed.add(hold);
    } catch (ClientException e) {
      hold.failure = e;
      hold.failedMs = clock.nowMs();
    }
    return hold;
  }

  String key() {
    return transaction.key();
  }

  /** Returns the broker's transaction; empty if the hold, or its failure, has expired. */
  Optional<Transaction> claim(long nowMs) {
    if (failure != null && nowMs - failedMs <= MAX_AGE_MS) {
      throw failure;
    }
    expire(nowMs);
    return unclaimed.remove(this) ? Optional.of(transaction) : Optional.empty();
  }

  void expire(long nowMs) {
    if (nowMs - startedMs > MAX_AGE_MS) {
      abandon();
    }
  }

  /**
   * Like {@link #abandon}, and waits briefly, so that the hold of a transaction that has rolled
   * back does not reach the broker after the caller's next action.
   */
  void abandonAndAwait() {
    if (unclaimed.remove(this)) {
      BoundedWait.await(transaction.rollbackAsync(), ROLLBACK_WAIT_MS);
    }
  }

  /** Rolls the hold back, unless it is claimed. */
  void abandon() {
    if (unclaimed.remove(this)) {
      Future<?> unused = transaction.rollbackAsync();
    }
  }
}
