package io.escrowmq.spi.storage.engine;

import io.escrowmq.spi.storage.LateOutcome;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteReceipt;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps memory in step with the store. Code that changes memory after a write passes that change to
 * this class, which applies the change whether the receipt is timely or a {@link LateOutcome}.
 * Stateless.
 */
public final class Receipts {

  private Receipts() {}

  /**
   * Applies an effect to the write's receipt, even if the receipt arrives after the write's
   * deadline.
   *
   * @param effect must not block; its result is dropped if the receipt is late
   * @return completes with the effect's result, or fails as soon as the write's stage does, with
   *     the same exception
   */
  public static <T> CompletableFuture<T> follow(
      CompletionStage<WriteReceipt> write, Function<WriteReceipt, T> effect) {
    CompletableFuture<T> result = new CompletableFuture<>();
    write.whenComplete((receipt, failure) -> {
      if (failure != null) {
        followLate(failure, effect);
        result.completeExceptionally(failure);
        return;
      }
      try {
        result.complete(effect.apply(receipt));
      } catch (RuntimeException | Error e) {
        result.completeExceptionally(e);
      }
    });
    return result;
  }

  /** Applies an effect to the late receipt of a write that has failed, if that receipt arrives. */
  public static void followLate(@Nullable Throwable failure, Function<WriteReceipt, ?> effect) {
    LateOutcome.of(failure)
        .ifPresent(late ->
            late.onReceipt(receipt -> {
              var _ = effect.apply(receipt);
            }));
  }

  /**
   * Calls back once, with the write's timely or late receipt, or with its final failure.
   *
   * @return completes like the write's stage, after a timely callback
   */
  public static CompletableFuture<WriteReceipt> whenSettled(
      CompletionStage<WriteReceipt> write,
      BiConsumer<@Nullable WriteReceipt, @Nullable Throwable> callback) {
    CompletableFuture<WriteReceipt> result = new CompletableFuture<>();
    write.whenComplete((receipt, failure) -> {
      try {
        LateOutcome.of(failure)
            .ifPresentOrElse(
                late -> late.whenKnown(callback), () -> callback.accept(receipt, failure));
        boolean _ =
            failure == null ? result.complete(receipt) : result.completeExceptionally(failure);
      } catch (RuntimeException | Error e) {
        result.completeExceptionally(e);
      }
    });
    return result;
  }

  /** Whether a batch may have been applied despite this failure. */
  public static boolean isInDoubt(@Nullable Throwable failure) {
    return failure != null
        && (failure instanceof StorageException.Unavailable || isInDoubt(failure.getCause()));
  }

  /** Returns the error for a request that depends on the outcome of an overdue write. */
  public static StorageException.Overloaded behindOverdueWrite() {
    return new StorageException.Overloaded(
        "nothing was written: the database has not answered an earlier write yet",
        Duration.ofSeconds(1));
  }

  /** Whether the store has refused a batch for its contents, and accepts other batches. */
  public static boolean isBatchSpecific(@Nullable Throwable failure) {
    return switch (failure) {
      case null -> false;
      case StorageException.Overloaded it -> it.isBatchSpecific();
      case StorageException.TooLarge _, StorageException.Corrupt _, IllegalArgumentException _ ->
          true;
      case StorageException _ -> false;
      default -> isBatchSpecific(failure.getCause());
    };
  }
}
