package io.escrowmq.spi.storage;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The real outcome of a write whose stage has failed at a deadline, while the engine was still
 * committing the batch. The engine attaches the outcome to that failure with {@link
 * StorageException#overdue}. Thread-safe.
 */
public final class LateOutcome {

  private static final System.Logger LOG = System.getLogger(LateOutcome.class.getName());

  /** Completes after all callbacks that are registered so far. */
  private CompletionStage<WriteReceipt> last;

  LateOutcome(CompletionStage<WriteReceipt> outcome) {
    last = outcome;
  }

  /** Returns the outcome that the failure or one of its causes carries. */
  public static Optional<LateOutcome> of(@Nullable Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof StorageException.Unavailable unavailable) {
        return unavailable.lateOutcome();
      }
    }
    return Optional.empty();
  }

  /**
   * Passes the batch's receipt or its final failure to the callback, which must not block.
   * Callbacks run in the order of their registration. The receipt may end with the outcomes of rows
   * that a wrapper of the store has added to the batch.
   */
  public synchronized void whenKnown(
      BiConsumer<@Nullable WriteReceipt, @Nullable Throwable> callback) {
    last =
        last.whenComplete((receipt, failure) -> {
          try {
            callback.accept(receipt, failure);
          } catch (RuntimeException e) {
            // The request has had its response, so the log is the only place for this error.
            LOG.log(
                System.Logger.Level.WARNING, "a request has ended after its deadline with " + e);
          }
        });
  }

  /** Like {@link #whenKnown}, but the callback runs only if the batch gets a receipt. */
  public void onReceipt(Consumer<WriteReceipt> callback) {
    whenKnown((receipt, _) -> {
      if (receipt != null) {
        callback.accept(receipt);
      }
    });
  }
}
