package io.escrowmq.light;

import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Where the application's threads meet the client's. */
final class Futures {

  static final CompletableFuture<Boolean> DONE = CompletableFuture.completedFuture(true);

  private Futures() {}

  /**
   * Waits for what ends by itself within its time-out.
   *
   * @param what is waited for, for the error of a thread that is interrupted
   * @throws ClientException with the stack of this thread
   */
  static <T> T await(CompletableFuture<T> future, Supplier<String> what) {
    try {
      return future.get();
    } catch (ExecutionException e) {
      ClientException failure = failureOf(e);
      throw new ClientException(
          failure.kind(), failure.code(), "" + failure.getMessage(), failure.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ClientException(
          ClientException.Kind.OUTCOME_UNKNOWN,
          what.get() + " goes on, but the thread that waited for it was interrupted",
          e);
    }
  }

  /** False if it has not ended within the timeout, or this thread is interrupted. */
  static boolean endsInTime(CompletableFuture<?> future, long timeoutNanos) {
    try {
      future.get(timeoutNanos, TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException | CancellationException failed) {
      return true;
    } catch (TimeoutException late) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Succeeds when all have ended, in whichever way. */
  static CompletableFuture<Boolean> allEnded(Collection<? extends CompletableFuture<?>> all) {
    return CompletableFuture.allOf(all.toArray(new CompletableFuture<?>[0]))
        .handle((none, failure) -> true);
  }

  static <T> void complete(
      CompletableFuture<T> future, @Nullable T value, @Nullable ClientException failure) {
    if (failure == null) {
      future.complete(Objects.requireNonNull(value));
    } else {
      future.completeExceptionally(failure);
    }
  }

  /** Hears how a future ends: exactly one of the two is null. */
  @FunctionalInterface
  interface Ending<T> {
    void ended(@Nullable T value, @Nullable ClientException failure);
  }

  /** Calls back when it ends. A future would keep a failure of the callback to itself. */
  static <T> void then(CompletableFuture<T> future, Ending<T> ending) {
    Future<?> unused =
        future.whenComplete((value, failure) -> {
          try {
            ending.ended(value, failure == null ? null : failureOf(failure));
          } catch (RuntimeException | Error e) {
            LoggerFactory.getLogger(Futures.class)
                .error("A task of the client failed; please report it", e);
          }
        });
  }

  static ClientException failureOf(Throwable failure) {
    Throwable bare = failure;
    while ((bare instanceof CompletionException || bare instanceof ExecutionException)
        && bare.getCause() != null) {
      bare = bare.getCause();
    }
    return bare instanceof ClientException known
        ? known
        : new ClientException(
            ClientException.Kind.OUTCOME_UNKNOWN,
            "the client does not understand a server's answer: " + bare,
            bare);
  }
}
