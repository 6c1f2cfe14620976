package io.escrowmq.tx;

import io.escrowmq.spi.protocol.TransactionServices.Ended;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import io.escrowmq.tx.requests.CheckChannel;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.ExternalCheck;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends check-backs to the {@link ExternalCheck} of a producer group if it has one, and to the
 * group's connected members otherwise. Every response is applied through the coordinator like any
 * other decision. An unreachable check is paused with exponential backoff, and no attempt is
 * counted. A slow check has a bounded number of in-flight requests, each with a timeout, and delays
 * no other group. Thread-safe.
 */
public final class ExternalCheckChannel implements CheckChannel, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ExternalCheckChannel.class);
  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(1_000, 60_000);
  private static final Duration MAX_LATER = Duration.ofDays(1);

  /**
   * The time within which {@link ExternalCheck#checkBack} must complete. A check that exceeds it
   * counts as unreachable.
   */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  private final CheckChannel members;
  private final TimeSource time;
  private final Duration timeout;
  private final Map<String, CheckEndpoint> endpoints = new HashMap<>();
  private volatile Function<DecisionRequest, CompletionStage<Ended>> decider =
      _ -> CompletableFuture.completedFuture(new Ended.StillOpen());

  /**
   * @param checks the checks by producer group, which are closed with this object
   * @param members the channel for all other groups
   */
  public ExternalCheckChannel(
      Map<String, ExternalCheck> checks, CheckChannel members, TimeSource time) {
    this(checks, members, time, DEFAULT_TIMEOUT);
  }

  /**
   * @param timeout the timeout of a check-back, after which the check-back no longer counts against
   *     the check's limit of concurrent requests
   */
  public ExternalCheckChannel(
      Map<String, ExternalCheck> checks, CheckChannel members, TimeSource time, Duration timeout) {
    this.members = members;
    this.time = time;
    this.timeout = timeout;
    checks.forEach((group, check) -> endpoints.put(group, new CheckEndpoint(check)));
  }

  /**
   * Sets the function that applies decisions. Responses that arrive before this call are dropped.
   */
  public void decideWith(Function<DecisionRequest, CompletionStage<Ended>> coordinator) {
    decider = coordinator;
  }

  /** The in-flight count and the backoff state of one check. */
  private static final class CheckEndpoint {
    private final ExternalCheck check;
    private int inFlight;
    private int failures;
    private long pausedUntilMs;

    CheckEndpoint(ExternalCheck check) {
      this.check = check;
    }

    synchronized boolean isAvailable(long steadyMs) {
      return failures == 0 || steadyMs >= pausedUntilMs;
    }

    synchronized boolean begin() {
      if (inFlight >= check.maxConcurrent()) {
        return false;
      }
      inFlight++;
      return true;
    }

    /**
     * Ends a request. Returns the length of the pause if this failure started one, and 0 otherwise.
     */
    synchronized long end(boolean reached, long steadyMs) {
      inFlight--;
      if (reached) {
        failures = 0;
        return 0;
      }
      if (!isAvailable(steadyMs)) {
        return 0;
      }
      long pauseMs = BACKOFF.delay(++failures, steadyMs).toMillis();
      pausedUntilMs = steadyMs + pauseMs;
      return pauseMs;
    }
  }

  /** Whether the producer group has an external check. */
  public boolean has(String producerGroup) {
    return endpoints.containsKey(producerGroup);
  }

  @Override
  public boolean reachable(String producerGroup) {
    CheckEndpoint endpoint = endpoints.get(producerGroup);
    return endpoint == null
        ? members.reachable(producerGroup)
        : endpoint.isAvailable(time.steadyMs());
  }

  @Override
  public CompletionStage<CheckSendResult> sendCheckBack(CheckRequest request) {
    CheckEndpoint endpoint = endpoints.get(request.producerGroup());
    if (endpoint == null) {
      return members.sendCheckBack(request);
    }
    if (!endpoint.isAvailable(time.steadyMs())) {
      return CompletableFuture.completedFuture(new CheckSendResult.NotWritten());
    }
    if (!endpoint.begin()) {
      return CompletableFuture.completedFuture(new CheckSendResult.Busy());
    }
    return GuardedStages.guarded(() -> endpoint.check.checkBack(request))
        .toCompletableFuture()
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .handle((answer, error) -> {
          long pauseMs = endpoint.end(error == null, time.steadyMs());
          if (error != null && pauseMs > 0) {
            log.warn(
                "Could not check back transactions of producer group {} through {};"
                    + " retrying in {} ms without counting an attempt: {}",
                request.producerGroup(),
                endpoint.check.name(),
                pauseMs,
                String.valueOf(GuardedStages.unwrapped(error)));
          }
          return error == null
              ? answered(endpoint.check, request, answer)
              : CompletableFuture.<CheckSendResult>completedFuture(
                  new CheckSendResult.NotWritten());
        })
        .thenCompose(Function.identity());
  }

  @Override
  public boolean isSameService(DecisionMaker decider, Origin origin) {
    return members.isSameService(decider, origin);
  }

  @Override
  public void close() {
    endpoints.values().forEach(endpoint -> endpoint.check.close());
  }

  private CompletionStage<CheckSendResult> answered(
      ExternalCheck check, CheckRequest request, ExternalCheck.Answer answer) {
    return switch (answer) {
      case ExternalCheck.Answer.Unknown _ ->
          CompletableFuture.completedFuture(new CheckSendResult.Written(check.name()));
      case ExternalCheck.Answer.Later later ->
          CompletableFuture.completedFuture(
              new CheckSendResult.Later(
                  check.name(),
                  later.after().compareTo(MAX_LATER) > 0 ? MAX_LATER : later.after()));
      case ExternalCheck.Answer.Decided decided ->
          decider
              .apply(
                  new DecisionRequest(
                      request.handle(),
                      request.producerGroup(),
                      decided.decision(),
                      new DecisionMaker(check.kind(), check.name(), "")))
              .thenApply(_ -> new CheckSendResult.Written(check.name()));
    };
  }
}
