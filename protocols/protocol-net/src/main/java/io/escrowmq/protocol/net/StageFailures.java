package io.escrowmq.protocol.net;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** Extracts the original exception from the failure of an asynchronous operation. Stateless. */
public final class StageFailures {

  private StageFailures() {}

  /**
   * Returns the exception without the wrappers that futures add.
   *
   * @param failure null if the operation completed with a null result, which is reported as a bug
   */
  public static Throwable causeOf(@Nullable Throwable failure) {
    if (failure == null) {
      return new IllegalStateException(
          "the operation completed with neither a result nor an error");
    }
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }
}
