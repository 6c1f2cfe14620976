package io.escrowmq.light.internal.permits;

import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.permits.PermitBroker.Step;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a subscription with a rate or with pausing exceptions may start a call. Thread-safe
 * and non-blocking.
 *
 * @param <M> the subscription's messages
 */
public final class CallGate<M> {
  private static final Logger log = LoggerFactory.getLogger(CallGate.class);

  /** A message is at fault once it has failed this often, with others succeeding in between. */
  private static final int MAX_LONE_FAILURES = 3;

  /** A limit of {@code calls} listener calls in each period. */
  public record Rate(int calls, Duration per) {}

  /** The settings of a subscription, and its name for the log. */
  public record Rules(
      String subscription, Optional<Rate> rate, List<Class<? extends Throwable>> pauseOn) {}

  /** Runs a task on another thread after a delay. */
  public interface Timer {
    void schedule(long delayMs, Runnable task);
  }

  /** The right to one call, which must end in {@link #onEnd}. */
  public static final class Permit {
    private final int messages;
    private final long number;
    private final long lastSuccess;
    private final @Nullable DependencyPause probed;
    private final boolean probesOldest;

    private Permit(int messages, long number, long lastSuccess, @Nullable DependencyPause probed) {
      this.messages = messages;
      this.number = number;
      this.lastSuccess = lastSuccess;
      this.probed = probed;
      this.probesOldest = probed != null && probed.onProbe() % 2 == 1;
    }

    /** Returns the most messages that the call may have. */
    public int messages() {
      return messages;
    }
  }

  /**
   * The pausing failures of one message.
   *
   * @param afterCall the number of calls that had started at the last failure
   */
  private record Failures(long afterCall, int lone) {
    static final Failures NONE = new Failures(-1, 0);
  }

  private final Rules rules;
  private final ClientClock clock;
  private final PermitBroker broker;
  private final Runnable wake;
  private final @Nullable CallPacer pacer;
  private final ConcurrencyRamp ramp;

  /** Weak, because a subscription can lose a message at any time. */
  private final Map<M, Failures> failures = new WeakHashMap<>();

  private @Nullable DependencyPause pause;
  private long calls;
  private long lastSuccess;
  private long callsAtResume;

  /**
   * Creates an open gate.
   *
   * @param onOpen called by the timer when a refused call may be able to start
   */
  public CallGate(
      Rules rules, ClientClock clock, PermitBroker broker, Timer timer, Runnable onOpen) {
    this.rules = rules;
    this.clock = clock;
    this.broker = broker;
    this.wake = () -> timer.schedule(0, onOpen);
    this.pacer =
        rules.rate().map(it -> new CallPacer(it, clock, broker, timer, onOpen)).orElse(null);
    this.ramp = new ConcurrencyRamp(clock.nanos());
  }

  /**
   * Returns the permit for a call with up to {@code wanted} messages, or null if none may start.
   */
  public synchronized @Nullable Permit tryStart(int wanted) {
    resumeIfTold();
    if (pause != null
        ? pause.step() != Step.PROBE
        : !(rules.pauseOn().isEmpty() || ramp.hasRoom())) {
      return null;
    }
    int most = pause == null ? wanted : 1;
    int messages = pacer == null ? most : pacer.take(most);
    if (messages == 0) {
      return null;
    }
    ramp.onStart();
    return new Permit(messages, ++calls, lastSuccess, pause);
  }

  /**
   * Chooses the first message of a call: the oldest. Every second probe instead takes the message
   * that has not failed for the longest time, so that bad messages cannot prolong a pause for ever.
   */
  public synchronized M choose(Permit permit, Collection<M> ready, Comparator<M> oldestFirst) {
    Comparator<M> byFailure =
        Comparator.comparingLong(it -> failures.getOrDefault(it, Failures.NONE).afterCall());
    return Collections.min(
        ready,
        permit.probed == null || permit.probesOldest
            ? oldestFirst
            : byFailure.thenComparing(oldestFirst));
  }

  /**
   * Records the end of a call.
   *
   * @param first the call's first message
   * @return true if the dependency has failed, so that the messages must run again without having
   *     used an attempt
   */
  public synchronized boolean onEnd(Permit permit, M first, @Nullable Throwable failure) {
    ramp.onEnd(failure == null);
    Optional<Throwable> named =
        CauseChain.of(failure)
            .filter(cause -> rules.pauseOn().stream().anyMatch(it -> it.isInstance(cause)))
            .findFirst();
    if (named.isPresent()) {
      return onNamedFailure(permit, first, named.get());
    }
    failures.remove(first);
    if (failure == null) {
      lastSuccess = Math.max(lastSuccess, permit.number);
    }
    // Another exception, such as a declined card, is also a sign that the dependency responds.
    if (pause != null && pause.equals(permit.probed)) {
      broker.reportRecovery();
      resume();
    }
    return false;
  }

  private boolean onNamedFailure(Permit permit, M first, Throwable named) {
    Failures before = failures.getOrDefault(first, Failures.NONE);
    int lone = before.lone() + (permit.lastSuccess > before.afterCall() ? 1 : 0);
    if (lone >= MAX_LONE_FAILURES) {
      failures.remove(first);
      return false;
    }
    failures.put(first, new Failures(calls, lone));
    if (pause != null) {
      pause.setReason(FailureSummary.of(named));
    } else if (permit.number > callsAtResume) { // an older call belongs to the last outage
      pause = new DependencyPause(clock, broker, FailureSummary.of(named));
      log.warn("{} is {}", rules.subscription(), pause);
    }
    return true;
  }

  private void resumeIfTold() {
    if (pause != null && pause.step() == Step.RESUME) {
      resume();
    }
  }

  private void resume() {
    log.info("{} no longer waits for a dependency", rules.subscription());
    pause = null;
    callsAtResume = calls;
    ramp.restart();
    wake.run();
  }

  /**
   * Performs periodic work; call it ten times a second.
   *
   * @param refused whether a message and a thread wait for a permit
   */
  public synchronized void tick(boolean refused) {
    ramp.tick(clock.nanos());
    if (pause != null) {
      pause.tick(refused || !ramp.isIdle(), refused, wake);
    }
    resumeIfTold();
    if (refused) {
      wake.run();
    }
  }

  /** Returns the messages that the rate allows in a second; {@code Long.MAX_VALUE} without one. */
  public long messagesPerSecond() {
    return pacer == null ? Long.MAX_VALUE : pacer.callsPerSecond();
  }

  public synchronized Optional<String> pauseReason() {
    return Optional.ofNullable(pause).map(DependencyPause::toString);
  }
}
