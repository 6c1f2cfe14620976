package io.escrowmq.saga;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ClientBackoff;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Queries, awaits and cancels one saga. The saga is looked up on every broker, because a saga that
 * began before the cluster had a catalog can be on any of them. Used by one thread.
 */
final class SagaResultClient {
  private static final long MAX_POLL_MS = 10_000;
  private static final long MAX_PAUSE_MS = 500;
  private static final ClientBackoff BACKOFF = new ClientBackoff(10, MAX_PAUSE_MS);

  /** The time that a response may take beyond the caller's timeout. */
  private static final long RESPONSE_GRACE_MS = 1_000;

  private static final Duration MAX_TIMEOUT = Duration.ofDays(365);

  private final Wire wire;
  private final String saga;
  private final String key;
  private int pauses;

  /** The state of the saga, its broker, and the digest of its start message. */
  private record Report(String broker, SagaState state, StartDigest digest) {}

  SagaResultClient(Wire wire, Saga<?> saga, String key) {
    saga.checkKey(key);
    this.wire = wire;
    this.saga = saga.name();
    this.key = key;
  }

  Optional<SagaState> state() {
    return findForwarded().map(Report::state);
  }

  private Optional<Report> findForwarded() {
    Optional<Report> found = Wire.await(find());
    // A broker that forwards the start responds once the saga exists on its own broker, which may
    // have responded earlier.
    if (found.isEmpty() && Wire.await(wire.knownBrokers(Saga.TOPIC)).size() > 1) {
      found = Wire.await(find());
    }
    return found;
  }

  Optional<SagaEnd> awaitEnd(Duration timeout) {
    return await(deadlineNanos(timeout)).map(report -> report.state().end());
  }

  /**
   * Starts the saga unless it exists, and waits for its end.
   *
   * @param message the body of the start message
   * @param start sends that message
   */
  Optional<SagaEnd> startAndAwait(String message, Runnable start, Duration timeout) {
    long deadlineNanos = deadlineNanos(timeout);
    Optional<Report> first = Wire.await(find());
    first.ifPresentOrElse(report -> requireSameStart(report, message), start);
    Optional<Report> last = await(deadlineNanos);
    last.ifPresent(report -> requireSameStart(report, message)); // a concurrent start may have won
    return last.map(report -> report.state().end())
        .map(end -> first.isPresent() ? end.asRepeated() : end);
  }

  /** Returns empty if no broker has the saga. */
  Optional<CancelResult> cancel(String reason) {
    OutboundRequest request = request(ProtocolCodes.CANCEL_SAGA).with("reason", reason);
    return findForwarded()
        .map(it -> Wire.await(wire.ask(it.broker(), request, describe("cancelling"), Set.of())))
        .map(response -> response.field("result"))
        .filter(result -> !result.equals("NOT_FOUND"))
        .map(CancelResult::valueOf);
  }

  /**
   * Polls the saga's state until the saga ends or the deadline passes, and returns the latest
   * report.
   */
  private Optional<Report> await(long deadlineNanos) {
    Optional<Report> last = Optional.empty();
    boolean again = true;
    while (again) {
      long waitMs = Math.min(MAX_POLL_MS, remainingMs(deadlineNanos));
      long beginNanos = wire.clock().nanos();
      Optional<Report> next =
          responseBefore(
              last.isPresent() ? view(last.get().broker(), waitMs) : find(waitMs), deadlineNanos);
      last = next.isPresent() ? next : last;
      if (last.filter(report -> report.state().ended()).isPresent()) {
        return last;
      }
      boolean waited =
          wire.clock().nanos() - beginNanos >= TimeUnit.MILLISECONDS.toNanos(MAX_PAUSE_MS);
      again = waited ? mayContinue(deadlineNanos) : pause(deadlineNanos);
    }
    return last;
  }

  private CompletableFuture<Optional<Report>> find() {
    return find(0);
  }

  /**
   * Looks the saga up on all brokers. Fails if no broker has the saga and a broker does not
   * respond.
   *
   * @param waitMs the long-poll time, which is used only if there is exactly one broker. With
   *     several brokers, those that do not have the saga would hold their requests needlessly
   */
  private CompletableFuture<Optional<Report>> find(long waitMs) {
    return wire.knownBrokers(Saga.TOPIC)
        .thenCompose(brokers ->
            firstPresent(
                brokers.stream().map(it -> view(it, brokers.size() == 1 ? waitMs : 0)).toList()));
  }

  private static CompletableFuture<Optional<Report>> firstPresent(
      List<CompletableFuture<Optional<Report>>> views) {
    CompletableFuture<Optional<Report>> first = new CompletableFuture<>();
    CompletableFuture<?>[] handled =
        views.stream()
            .map(view -> view.thenAccept(report -> report.ifPresent(it -> first.complete(report))))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture<?> unused =
        CompletableFuture.allOf(handled)
            .whenComplete((all, failure) -> {
              if (failure == null) {
                first.complete(Optional.empty());
              } else {
                first.completeExceptionally(failure);
              }
            });
    return first;
  }

  private CompletableFuture<Optional<Report>> view(String broker, long waitMs) {
    OutboundRequest request =
        request(ProtocolCodes.VIEW_SAGA)
            .with("waitMs", waitMs)
            .withTimeout(OutboundRequest.DEFAULT_TIMEOUT_MS + waitMs);
    return wire.askRepeatable(broker, request, describe("querying"))
        .thenApply(response -> reportOf(broker, response.body().duplicate()));
  }

  private static Optional<Report> reportOf(String broker, ByteBuffer body) {
    if (!body.hasRemaining()) {
      return Optional.empty();
    }
    JsonMembers report = JsonMembers.of(UTF_8.decode(body).toString());
    return Optional.of(new Report(broker, SagaState.parse(report), new StartDigest(report)));
  }

  private OutboundRequest request(int code) {
    return new OutboundRequest(code).with("saga", saga).with("key", key);
  }

  private String describe(String action) {
    return action + " saga " + saga + " with the key " + key;
  }

  /**
   * Waits for a response until the deadline. Returns empty instead of throwing if the response is
   * late or the server is unavailable, so that the caller can poll again.
   */
  private Optional<Report> responseBefore(
      CompletableFuture<Optional<Report>> request, long deadlineNanos) {
    try {
      return request.get(remainingMs(deadlineNanos) + RESPONSE_GRACE_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      boolean temporary =
          e.getCause() instanceof ClientException failure
              && failure.kind() != ClientException.Kind.REFUSED;
      return temporary ? Optional.empty() : Wire.await(request);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } catch (TimeoutException e) {
      return Optional.empty();
    }
  }

  /** Pauses before the next request. Returns false if no time was left, or after an interrupt. */
  private boolean pause(long deadlineNanos) {
    if (!mayContinue(deadlineNanos)) {
      return false;
    }
    long pauseMs = BACKOFF.delayMs(++pauses, wire.clock());
    return wire.clock().trySleep(Math.min(pauseMs, remainingMs(deadlineNanos)));
  }

  private boolean mayContinue(long deadlineNanos) {
    return remainingMs(deadlineNanos) > 0 && !Thread.currentThread().isInterrupted();
  }

  private long remainingMs(long deadlineNanos) {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - wire.clock().nanos()));
  }

  private long deadlineNanos(Duration timeout) {
    if (timeout.isNegative() || timeout.compareTo(MAX_TIMEOUT) > 0) {
      throw new IllegalArgumentException("the timeout must be 0 to 365 days, not " + timeout);
    }
    return wire.clock().nanos() + timeout.toNanos();
  }

  private static void requireSameStart(Report report, String message) {
    if (!report.digest().hasCommandsOf(message)) {
      throw new SagaKeyConflictException(report.state());
    }
  }
}
