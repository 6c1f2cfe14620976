package io.escrowmq.streams.runtime.responses;

import io.escrowmq.light.ClientException;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

/** Waits for broker responses on an instance's threads, and classifies their failures. */
public final class ResponseFutures {
  private ResponseFutures() {}

  /** Waits for a request that has its own timeout, and rethrows its failure. */
  public static <T> T await(CompletionStage<T> answer) {
    try {
      return answer.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for a broker", e);
    }
  }

  /** Whether the failure is a rejection that a retry would not resolve. */
  public static boolean isRefusal(RuntimeException failure) {
    return failure instanceof StreamRejectedException
        || (failure instanceof ClientException it
            && (it.kind() == ClientException.Kind.REFUSED
                || it.kind() == ClientException.Kind.CONFLICT));
  }

  /** Describes the failure, including its remedy. */
  public static String describe(RuntimeException failure) {
    if (failure instanceof StreamRejectedException refusal) {
      return refusal.getMessage() + ". " + refusal.remedy();
    }
    return failure instanceof ClientException || failure instanceof IllegalStateException
        ? "" + failure.getMessage()
        : failure.toString();
  }
}
