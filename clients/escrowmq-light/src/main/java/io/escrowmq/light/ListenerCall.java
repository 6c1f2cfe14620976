package io.escrowmq.light;

import io.escrowmq.light.internal.CallAbortedException;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.light.internal.permits.CallGate;
import io.escrowmq.light.internal.receiving.Delivery;
import io.escrowmq.light.internal.receiving.DispatchQueue;
import io.escrowmq.light.internal.receiving.MessageRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a listener thread has taken: those of one call, or a range that the thread
 * passes in consecutive calls. Guarded by the pool's lock.
 */
final class ListenerCall {

  /** A call that lasts this long is reported as running. */
  private static final long LONG_CALL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** From this age on, the broker shows a call's key as blocked, and offers to skip the message. */
  private static final long HUNG_CALL_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** How long an aborted call keeps its messages and its place in the pool. */
  private static final long ABORT_GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final List<InFlightMessage> messages;
  private final @Nullable MessageRange<InFlightMessage> range;
  private final RunningCall running;
  private final CallGate.Permit permit;
  private final long startNanos;

  /** The renewals for which the call waits; see {@link Delivery#confirm}. */
  private final List<CompletableFuture<?>> confirmations = new ArrayList<>(0);

  private volatile boolean timed;
  private boolean seenByTick;
  private OptionalLong abortedNanos = OptionalLong.empty();
  private boolean claimed;

  ListenerCall(
      List<InFlightMessage> messages,
      @Nullable MessageRange<InFlightMessage> range,
      RunningCall running,
      CallGate.Permit permit,
      long startNanos) {
    this.messages = messages;
    this.range = range;
    this.running = running;
    this.permit = permit;
    this.startNanos = startNanos;
    for (InFlightMessage message : messages) {
      if (message.takeConfirmation()) {
        confirmations.add(message.confirm());
      }
    }
  }

  /** Returns the messages of the running call; none for a range that has not been split. */
  List<InFlightMessage> messages() {
    return range == null ? messages : range.running();
  }

  @Nullable MessageRange<InFlightMessage> range() {
    return range;
  }

  RunningCall running() {
    return running;
  }

  CallGate.Permit permit() {
    return permit;
  }

  boolean isAlone() {
    return !messages.isEmpty() && messages.getFirst().isAlone();
  }

  boolean isFrom(Object source) {
    return range == null
        ? messages.stream().anyMatch(it -> it.source().equals(source))
        : range.pull().source().equals(source);
  }

  long ageNanos(long nowNanos) {
    return nowNanos - startNanos;
  }

  boolean isLong(long nowNanos) {
    return ageNanos(nowNanos) >= LONG_CALL_NANOS;
  }

  /**
   * Waits for the broker to confirm the leases that need it, and returns whether the listener may
   * be called. Without a response, the expiry decides, but a call that runs alone does not start.
   */
  boolean awaitConfirmations(ClientClock clock) {
    if (confirmations.isEmpty()) {
      return true;
    }
    boolean answered =
        ClientFutures.awaitCompletion(
            ClientFutures.allCompleted(confirmations),
            TimeUnit.SECONDS.toNanos(isAlone() ? 10 : 3));
    long nowNanos = clock.nanos();
    return (answered || !isAlone()) && messages.stream().allMatch(it -> it.isValid(nowNanos));
  }

  void startTimeout(Duration timeout) {
    running.limitTo(timeout);
    timed = true;
  }

  /**
   * Splits a range that lasts from one tick to the next, and aborts a call that is overdue, or that
   * hangs and has lost a message.
   */
  void tick(DispatchQueue<InFlightMessage> queue, long nowNanos) {
    if (range != null && seenByTick) {
      queue.split(range);
      timed = true;
    }
    seenByTick = true;
    if (timed) {
      running.abortIfOverdue(nowNanos);
    }
    if (isLong(nowNanos)) {
      messages().forEach(Delivery::keepRunning);
    }
    if (ageNanos(nowNanos) >= HUNG_CALL_NANOS && messages().stream().anyMatch(Delivery::isTaken)) {
      running.abort(new CallAbortedException("the broker has taken the call's message", false));
    }
    if (abortedNanos.isEmpty() && running.abortReason().isPresent()) {
      abortedNanos = OptionalLong.of(nowNanos);
    }
  }

  /** Whether the call was aborted, and its thread has had the time to return. */
  boolean isStuck(long nowNanos) {
    return abortedNanos.isPresent() && nowNanos - abortedNanos.getAsLong() >= ABORT_GRACE_NANOS;
  }

  /** Returns true for the one thread that settles the messages. */
  boolean claim() {
    boolean first = !claimed;
    claimed = true;
    return first;
  }
}
