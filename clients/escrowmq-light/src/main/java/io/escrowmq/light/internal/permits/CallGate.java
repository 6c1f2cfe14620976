package io.escrowmq.light.internal.permits;

import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.permits.PermitBroker.Step;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SequencedCollection;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a subscription with a rate or with pausing exceptions may start a call.
 * Non-blocking, and guarded by the subscription's lock.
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

  /**
   * A call that has started.
   *
   * @param lastSuccess the highest number of a call that had succeeded at the start
   * @param probed the pause, if the call is a probe
   */
  public record Permit(long number, long lastSuccess, @Nullable Object probed) {}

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

  private volatile @Nullable DependencyPause pause;
  private volatile boolean refusing;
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
    Runnable open =
        () -> {
          refusing = false;
          onOpen.run();
        };
    this.rules = rules;
    this.clock = clock;
    this.broker = broker;
    this.wake = () -> timer.schedule(0, open);
    this.pacer = rules.rate().map(it -> new CallPacer(it, clock, broker, timer, open)).orElse(null);
    this.ramp = new ConcurrencyRamp(clock.nanos());
  }

  /** Whether the gate ever refuses a call. */
  public boolean hasRules() {
    return pacer != null || !rules.pauseOn().isEmpty();
  }

  /** Whether the last {@link #allowance} was 0, and nothing has changed since. */
  public boolean isRefusing() {
    return refusing;
  }

  /** Returns how many of the wanted messages may start now, in one call. */
  public int allowance(int wanted) {
    if (!hasRules()) {
      return wanted;
    }
    // Set first, so that no concurrent wake-up is lost.
    refusing = true;
    resumeIfTold();
    int most;
    if (pause != null) {
      most = pause.step() == Step.PROBE ? 1 : 0;
    } else {
      most = rules.pauseOn().isEmpty() || ramp.hasRoom() ? wanted : 0;
    }
    int allowed = pacer == null || most == 0 ? most : Math.min(most, pacer.due());
    if (allowed > 0) {
      refusing = false;
    }
    return allowed;
  }

  /**
   * Chooses the first message of a call: the oldest. Every second probe instead takes the message
   * that has not failed for the longest time, so that bad messages cannot prolong a pause for ever.
   */
  public M choose(SequencedCollection<M> oldestFirst) {
    return pause == null || pause.probes() % 2 == 1
        ? oldestFirst.getFirst()
        : Collections.min(
            oldestFirst,
            Comparator.comparingLong(it -> failures.getOrDefault(it, Failures.NONE).afterCall()));
  }

  /** Records the start of a call, which must end in {@link #onEnd}. */
  public Permit onStart(int messages) {
    if (pacer != null) {
      pacer.onStart(messages);
    }
    if (pause != null) {
      pause.onProbe();
    }
    ramp.onStart();
    return new Permit(++calls, lastSuccess, pause);
  }

  public void onSuccess(Permit permit) {
    lastSuccess = Math.max(lastSuccess, permit.number());
    ramp.onSuccess();
    resumeIfProbe(permit);
  }

  /**
   * Records the failure of a call.
   *
   * @return true if the dependency has failed, so that the messages must run again without having
   *     used an attempt
   */
  public boolean onFailure(Permit permit, List<M> messages, Throwable failure) {
    Optional<FailureSummary> reason =
        CauseChain.of(failure)
            .filter(cause -> rules.pauseOn().stream().anyMatch(it -> it.isInstance(cause)))
            .findFirst()
            .map(FailureSummary::of);
    if (reason.isEmpty()) {
      // Another exception, such as a declined card, is also a sign that the dependency responds.
      resumeIfProbe(permit);
      return false;
    }
    if (isAtFault(permit, messages.getFirst())) {
      return false;
    }
    if (pause != null) {
      pause.setReason(reason.get());
    } else if (permit.number() > callsAtResume) { // an older call belongs to the last outage
      pause = new DependencyPause(clock, broker, reason.get());
      log.warn("{} is {}", rules.subscription(), pause);
    }
    return true;
  }

  private boolean isAtFault(Permit permit, M message) {
    Failures before = failures.getOrDefault(message, Failures.NONE);
    int lone = before.lone() + (permit.lastSuccess() > before.afterCall() ? 1 : 0);
    // A message at fault can come again, and the dependency can have failed by then.
    failures.put(message, new Failures(calls, Math.min(lone, MAX_LONE_FAILURES - 1)));
    return lone >= MAX_LONE_FAILURES;
  }

  public void onEnd() {
    ramp.onEnd();
    refusing = false;
  }

  private void resumeIfProbe(Permit permit) {
    if (pause != null && pause.equals(permit.probed())) {
      broker.reportRecovery();
      resume();
    }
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
   * Performs periodic work, after which a refused call may be able to start. Call this method ten
   * times a second.
   *
   * @param waiting whether a message is ready, and a thread is free
   */
  public void tick(boolean waiting) {
    ramp.tick(clock.nanos());
    if (pause != null) {
      pause.tick(waiting || !ramp.isIdle(), waiting, wake);
    }
    resumeIfTold();
    refusing = false;
  }

  /**
   * Returns the messages that the rate allows in a second, and at least 1; empty without a rate.
   */
  public OptionalInt messagesPerSecond() {
    return pacer == null ? OptionalInt.empty() : OptionalInt.of(pacer.callsPerSecond());
  }

  /** Needs no lock. */
  public Optional<String> pauseReason() {
    return Optional.ofNullable(pause).map(DependencyPause::toString);
  }
}
