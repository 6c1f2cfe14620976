package io.escrowmq.streams.runtime;

import io.escrowmq.light.ClientException;
import io.escrowmq.stream.coordinator.StreamRefusal;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

/** Where an instance's threads wait for brokers. */
final class Answers {
  private Answers() {}

  /** Waits for what ends by itself, and throws what it failed with. */
  static <T> T await(CompletionStage<T> answer) {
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

  /** True if asking again would change nothing. */
  static boolean isRefusal(RuntimeException failure) {
    return failure instanceof StreamRefusal
        || (failure instanceof ClientException it
            && (it.kind() == ClientException.Kind.REFUSED
                || it.kind() == ClientException.Kind.CONFLICT));
  }

  /** With the remedy. */
  static String describe(RuntimeException failure) {
    if (failure instanceof StreamRefusal refusal) {
      return refusal.getMessage() + ". " + refusal.remedy();
    }
    return failure instanceof ClientException || failure instanceof IllegalStateException
        ? "" + failure.getMessage()
        : failure.toString();
  }
}
