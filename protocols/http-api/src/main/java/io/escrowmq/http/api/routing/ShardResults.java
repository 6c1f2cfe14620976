package io.escrowmq.http.api.routing;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.http.Statuses;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Interprets and combines the results of calls to shards. Stateless. */
public final class ShardResults {

  /**
   * How long a request waits for a shard that is moving. Shorter than the HTTP port's response
   * timeout.
   */
  public static final Duration RETRY_TIMEOUT = Duration.ofSeconds(8);

  /** How long a request waits for an overloaded shard, or for a resize. */
  private static final Duration OVERLOAD_TIMEOUT = Duration.ofSeconds(2);

  public static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(5, 250);

  private static final int NOT_FOUND = 404;
  private static final int CONFLICT = 409;
  private static final int UNAVAILABLE = 503;

  private ShardResults() {}

  /** Whether a local or remote failure has the code. */
  public static boolean has(Throwable failure, ErrorCode code) {
    return switch (unwrap(failure)) {
      case BrokerException it -> it.code() == code;
      case HttpProblemException it -> it.code().equals(code.name());
      default -> false;
    };
  }

  /**
   * Whether a refused call had no effect, and should be routed again after the request has taken
   * this long.
   */
  public static boolean shouldRetry(Throwable failure, long elapsedNanos) {
    return has(failure, ErrorCode.OVERLOADED)
        ? elapsedNanos < OVERLOAD_TIMEOUT.toNanos()
        : elapsedNanos < RETRY_TIMEOUT.toNanos()
            && (has(failure, ErrorCode.NOT_SERVING) || has(failure, ErrorCode.STALE_LAYOUT));
  }

  /** Repeats an attempt while {@link #shouldRetry} holds. Blocks. */
  public static <R> R retrying(TimeSource time, Supplier<R> attempt) {
    long startNanos = time.nanos();
    for (int failures = 1; ; failures++) {
      try {
        return attempt.get();
      } catch (RuntimeException e) {
        if (!shouldRetry(e, time.nanos() - startNanos) || !BACKOFF.sleep(failures, time)) {
          throw e;
        }
      }
    }
  }

  /** Whether the shard or its store has failed, as opposed to a refusal of the request. */
  public static boolean isUnavailable(Throwable failure) {
    return statusOf(failure) == UNAVAILABLE;
  }

  private static int statusOf(Throwable failure) {
    return switch (unwrap(failure)) {
      case BrokerException it -> Statuses.of(it.code());
      case HttpProblemException it -> it.statusCode();
      default -> UNAVAILABLE;
    };
  }

  /** Returns the error for a request that a shard may have carried out. */
  public static HttpProblemException outcomeUnknown(String cause) {
    return new HttpProblemException(
        UNAVAILABLE,
        "OUTCOME_UNKNOWN",
        "The request may have been carried out, in whole or in part: " + cause,
        "It is safe to retry transaction, receipt and decision requests, and sends with an Idempotency-Key. Any other message that is sent again may arrive twice.");
  }

  /**
   * Calls all shards at once, and completes with the first success. Without a success, the result
   * is "not found" only if every shard says so.
   */
  public static <R> CompletableFuture<R> firstSuccess(
      int shards, IntFunction<CompletionStage<R>> call) {
    CompletableFuture<R> first = new CompletableFuture<>();
    List<CompletableFuture<Boolean>> calls =
        IntStream.range(0, shards)
            .mapToObj(shard -> call.apply(shard).thenApply(first::complete).toCompletableFuture())
            .toList();
    var _ =
        CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
            .whenComplete((_, _) -> {
              if (!first.isDone()) {
                first.completeExceptionally(
                    mostRelevant(calls.stream().map(CompletableFuture::exceptionNow).toList()));
              }
            });
    return first;
  }

  /** Returns the failure that the client should see if every shard has failed. */
  public static RuntimeException mostRelevant(Collection<Throwable> failures) {
    return failures.stream()
        .max(Comparator.comparingInt(ShardResults::relevance))
        .map(ShardResults::unwrap)
        .orElseGet(() ->
            new BrokerException(
                ErrorCode.NOT_SERVING,
                "this server has not discovered any broker yet",
                "Retry in a moment."));
  }

  private static int relevance(Throwable failure) {
    return switch (statusOf(failure)) {
      case NOT_FOUND -> 0;
      case UNAVAILABLE -> has(failure, ErrorCode.NOT_SERVING) ? 1 : 3;
      case CONFLICT -> 4;
      default -> 2;
    };
  }

  /** Waits for a call, and throws its own exception. */
  public static <R> R await(CompletionStage<R> call) {
    try {
      return call.toCompletableFuture().join();
    } catch (CompletionException e) {
      throw unwrap(e);
    }
  }

  /** Removes the wrapper that a future adds to an unchecked exception. */
  public static RuntimeException unwrap(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return cause instanceof RuntimeException unchecked ? unchecked : new CompletionException(cause);
  }
}
