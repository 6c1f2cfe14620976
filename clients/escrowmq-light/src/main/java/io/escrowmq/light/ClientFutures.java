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

/** Static methods for awaiting and chaining the futures that client threads complete. */
final class ClientFutures {

  static final CompletableFuture<Boolean> DONE = CompletableFuture.completedFuture(true);

  private ClientFutures() {}

  /**
   * Waits for a future that has its own timeout.
   *
   * @param description describes the operation, for the exception thrown on interruption
   * @throws ClientException with the stack trace of the calling thread
   */
  static <T> T await(CompletableFuture<T> future, Supplier<String> description) {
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
          description.get() + " continues, but the waiting thread was interrupted",
          e);
    }
  }

  /**
   * Waits for a future to complete, normally or exceptionally. Returns false if the timeout expires
   * first or the calling thread is interrupted.
   */
  static boolean awaitCompletion(CompletableFuture<?> future, long timeoutNanos) {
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

  /**
   * Returns a future that succeeds when all the given futures have completed, normally or
   * exceptionally.
   */
  static CompletableFuture<Boolean> allCompleted(Collection<? extends CompletableFuture<?>> all) {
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

  /** Receives the result of a future. Exactly one of the two arguments is null. */
  @FunctionalInterface
  interface CompletionCallback<T> {
    void onComplete(@Nullable T value, @Nullable ClientException failure);
  }

  /**
   * Invokes the callback on completion and logs any exception that the callback throws, which a
   * future would swallow.
   */
  static <T> void whenComplete(
      CompletableFuture<T> future, CompletionCallback<T> completionCallback) {
    Future<?> unused =
        future.whenComplete((value, failure) -> {
          try {
            completionCallback.onComplete(value, failure == null ? null : failureOf(failure));
          } catch (RuntimeException | Error e) {
            LoggerFactory.getLogger(ClientFutures.class)
                .error("Unexpected error in a client callback; please report this as a bug", e);
          }
        });
  }

  static ClientException failureOf(Throwable failure) {
    Throwable unwrapped = failure;
    while ((unwrapped instanceof CompletionException || unwrapped instanceof ExecutionException)
        && unwrapped.getCause() != null) {
      unwrapped = unwrapped.getCause();
    }
    return unwrapped instanceof ClientException known
        ? known
        : new ClientException(
            ClientException.Kind.OUTCOME_UNKNOWN,
            "the client cannot interpret a server's response: " + unwrapped,
            unwrapped);
  }
}
