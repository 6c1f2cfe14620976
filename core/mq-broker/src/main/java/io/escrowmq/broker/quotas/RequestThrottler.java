package io.escrowmq.broker.quotas;

import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.storage.Registration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Delays and refuses the requests that exceed a {@link RateQuota}. Thread-safe; never blocks. */
final class RequestThrottler implements AutoCloseable {

  private final BrokerRuntime runtime;

  /** The delays that end in the same millisecond share one timer. */
  private final Map<Long, CompletableFuture<Void>> timersByEndMs = new HashMap<>();

  private volatile boolean closed;

  RequestThrottler(BrokerRuntime runtime) {
    this.runtime = runtime;
  }

  /** Starts a send at once, so that sends keep their order, and delays its response. */
  <T> CompletionStage<T> send(
      RateQuota quota, long messages, long bytes, Supplier<CompletionStage<T>> send) {
    if (quota.refusesSend()) {
      return refuse(quota);
    }
    long delayMs = quota.charge(messages, bytes);
    return delay(refundIfRefused(quota, messages, bytes, send), delayMs);
  }

  /**
   * Delays the send itself instead of its response. This is for half messages: a delayed response
   * would shorten the time between the start of the producer's local transaction and the first
   * check-back.
   */
  <T> CompletionStage<T> sendAfterDelay(
      RateQuota quota,
      long bytes,
      SendRequest request,
      Function<SendRequest, CompletionStage<T>> send) {
    if (quota.refusesSend()) {
      return refuse(quota);
    }
    long delayMs = quota.charge(1, bytes);
    if (delayMs == 0) {
      return refundIfRefused(quota, 1, bytes, () -> send.apply(request));
    }
    SendRequest owned = SendRequestEncoder.withCopiedBody(request);
    return BrokerExceptions.unwrapped(
        after(delayMs).thenCompose(_ -> refundIfRefused(quota, 1, bytes, () -> send.apply(owned))));
  }

  /**
   * Runs the send, and refunds its charge if another quota refuses the send. A send that the
   * topic's quota refuses therefore does not count against the user.
   */
  private static <T> CompletionStage<T> refundIfRefused(
      RateQuota quota, long messages, long bytes, Supplier<CompletionStage<T>> send) {
    CompletionStage<T> result = BrokerExceptions.translateStage(send);
    var _ =
        result.whenComplete((_, failure) -> {
          if (failure != null && BrokerExceptions.of(failure).code() == ErrorCode.THROTTLED) {
            quota.refund(messages, bytes);
          }
        });
    return result;
  }

  /** Returns a stage that succeeds no earlier than the delay. */
  <T> CompletionStage<T> delay(CompletionStage<T> result, long delayMs) {
    if (delayMs == 0) {
      return result;
    }
    CompletionStage<Void> timer = after(delayMs);
    return BrokerExceptions.unwrapped(result.thenCompose(value -> timer.thenApply(_ -> value)));
  }

  <T> CompletionStage<T> refuse(RateQuota quota) {
    BrokerException refusal = quota.refuse();
    CompletableFuture<T> result = new CompletableFuture<>();
    var _ = after(RateQuota.REFUSAL_DELAY_MS).thenRun(() -> result.completeExceptionally(refusal));
    return result;
  }

  /**
   * Runs a read, and counts it as open until it completes. A read is charged only when it
   * completes, so the quota limits the size of each read by the number of open reads.
   */
  static <T> CompletionStage<T> sharedRead(RateQuota quota, Supplier<CompletionStage<T>> read) {
    quota.openRead();
    CompletionStage<T> result = BrokerExceptions.translateStage(read);
    var _ = result.whenComplete((_, _) -> quota.closeRead());
    return result;
  }

  /**
   * Starts a read once the quota's token balance is no longer negative. Refuses the read if that
   * takes longer than the read may wait.
   *
   * @param read receives the remaining wait time in milliseconds; may block
   */
  <T> CompletionStage<T> readWhenRepaid(
      RateQuota quota, long waitMs, Function<Long, CompletionStage<T>> read) {
    long debtMs = closed ? 0 : quota.debtMs();
    if (debtMs == 0) {
      return read.apply(waitMs);
    }
    // A debt of up to MAX_DELAY_MS only delays the read, even if the request does not long-poll. A
    // larger debt refuses a request that may not wait that long.
    if (debtMs > RateQuota.MAX_DELAY_MS && waitMs < RateQuota.MAX_DELAY_MS) {
      return refuse(quota);
    }
    long delayMs = Math.min(RateQuota.MAX_DELAY_MS, quota.delayMs());
    long remainingMs = Math.max(0, waitMs - delayMs);
    return BrokerExceptions.unwrapped(
        after(delayMs)
            .thenComposeAsync(
                // A reader that has waited its full delay proceeds even if other readers have taken
                // tokens meanwhile. Otherwise it could starve.
                _ ->
                    delayMs >= debtMs
                        ? read.apply(remainingMs)
                        : readWhenRepaid(quota, remainingMs, read),
                runtime.workers()));
  }

  /**
   * Returns a stage that completes on the broker's timer thread, or at once if this throttler is
   * closed.
   */
  synchronized CompletionStage<Void> after(long delayMs) {
    if (closed || delayMs == 0) {
      return CompletableFuture.completedFuture(null);
    }
    long endMs = runtime.time().steadyMs() + delayMs;
    CompletableFuture<Void> timer = timersByEndMs.get(endMs);
    if (timer == null) {
      timer = new CompletableFuture<>();
      timersByEndMs.put(endMs, timer);
      Registration _ = runtime.scheduler().after(delayMs, () -> fire(endMs));
    }
    return timer;
  }

  private void fire(long endMs) {
    CompletableFuture<Void> timer;
    synchronized (this) {
      timer = timersByEndMs.remove(endMs);
    }
    if (timer != null) {
      timer.complete(null);
    }
  }

  /** Ends all delays, so that a stopping broker still acknowledges the messages it has stored. */
  @Override
  public void close() {
    List<Long> pending;
    synchronized (this) {
      closed = true;
      pending = List.copyOf(timersByEndMs.keySet());
    }
    pending.forEach(this::fire);
  }
}
