package io.escrowmq.saga;

import io.escrowmq.inbox.checkpoint.CheckpointPendingException;
import io.escrowmq.light.Listening;
import io.escrowmq.light.RetryAfter;
import io.escrowmq.light.internal.CauseChain;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Defines how a step is retried after a failure. Immutable: each method returns a new instance.
 *
 * <pre>{@code
 * StepRetryPolicy.DEFAULT.attempts(5).backOff(ofSeconds(1), ofSeconds(30)).attemptTimeout(ofSeconds(10))
 * }</pre>
 */
public final class StepRetryPolicy {
  /**
   * Retries until the step's timeout, with a back-off that doubles from 1 s to 5 minutes. An
   * attempt may take one day, and only {@link StepRefused} refuses.
   */
  public static final StepRetryPolicy DEFAULT =
      new StepRetryPolicy(Integer.MAX_VALUE, List.of(), null, List.of(), List.of());

  /** Also the timeout of a call that has no other: the server then repeats the command. */
  static final Duration MAX_DURATION = Duration.ofDays(1);

  private final int maxAttempts;
  private final List<Duration> backOffs;
  private final @Nullable Duration attemptTimeout;
  private final List<Class<? extends Throwable>> refusals;
  private final List<Class<? extends Throwable>> outages;

  private StepRetryPolicy(
      int maxAttempts,
      List<Duration> backOffs,
      @Nullable Duration attemptTimeout,
      List<Class<? extends Throwable>> refusals,
      List<Class<? extends Throwable>> outages) {
    this.maxAttempts = maxAttempts;
    this.backOffs = backOffs;
    this.attemptTimeout = attemptTimeout;
    this.refusals = refusals;
    this.outages = outages;
  }

  /**
   * Sets the number of failed attempts after which the step is refused. The limit does not apply
   * after the pivot, nor to undos and confirmations, because these cannot be refused. It also does
   * not apply to an {@link Step#outside} pivot without an undo, because a failed attempt may have
   * had its effect.
   *
   * @param count 1 or more
   */
  public StepRetryPolicy attempts(int count) {
    if (count < 1) {
      throw new IllegalArgumentException("the number of attempts must be 1 or more, not " + count);
    }
    return new StepRetryPolicy(count, backOffs, attemptTimeout, refusals, outages);
  }

  /**
   * Sets the delays after the first, second, ... failure of the step, its undo or its confirmation.
   * The last delay applies to all later failures.
   *
   * @param delays 1 ms to one day each
   */
  public StepRetryPolicy backOff(Duration... delays) {
    if (delays.length == 0) {
      throw new IllegalArgumentException("specify at least one back-off");
    }
    List<Duration> all = List.of(delays);
    all.forEach(delay -> requireInRange("a back-off", delay));
    return new StepRetryPolicy(maxAttempts, all, attemptTimeout, refusals, outages);
  }

  /**
   * Limits one call of the step, its undo or its confirmation. When the timeout expires, the
   * attempt fails and cannot commit: its connection is aborted, and its thread is interrupted.
   *
   * @param timeout 1 ms to one day
   */
  public StepRetryPolicy attemptTimeout(Duration timeout) {
    requireInRange("the timeout of an attempt", timeout);
    return new StepRetryPolicy(maxAttempts, backOffs, timeout, refusals, outages);
  }

  /**
   * Adds an exception type that refuses the step like {@link StepRefused}, also as the cause of
   * another exception. The exception's message becomes the reason.
   */
  public StepRetryPolicy refuseOn(Class<? extends Throwable> type) {
    List<Class<? extends Throwable>> all = new ArrayList<>(refusals);
    all.add(type);
    return new StepRetryPolicy(maxAttempts, backOffs, attemptTimeout, List.copyOf(all), outages);
  }

  /**
   * Adds an exception type that means that a dependency is down, also as the cause of another
   * exception. The step's service then pauses, and repeats one command until it succeeds. Like a
   * {@link RetryAfter}, this uses up no attempt, and the step's timeout still applies.
   */
  public StepRetryPolicy pauseOn(Class<? extends Throwable> type) {
    List<Class<? extends Throwable>> all = new ArrayList<>(outages);
    all.add(type);
    return new StepRetryPolicy(maxAttempts, backOffs, attemptTimeout, refusals, List.copyOf(all));
  }

  @SuppressWarnings("unchecked") // an array of a generic type
  Listening withPauses(Listening listening) {
    return listening.pauseOn((Class<? extends Throwable>[]) outages.toArray(Class<?>[]::new));
  }

  /**
   * Whether the client delivers the same command again after this failure. The server then gets no
   * reply, and so counts no attempt.
   */
  boolean postpones(Throwable failure) {
    return CauseChain.of(failure)
        .anyMatch(cause ->
            cause instanceof RetryAfter
                || cause instanceof CheckpointPendingException
                || outages.stream().anyMatch(type -> type.isInstance(cause)));
  }

  private static void requireInRange(String name, Duration time) {
    if (time.compareTo(Duration.ofMillis(1)) < 0 || time.compareTo(MAX_DURATION) > 0) {
      throw new IllegalArgumentException(name + " must be 1 ms to one day, not " + time);
    }
  }

  int maxAttempts() {
    return maxAttempts;
  }

  Optional<Duration> timeoutOfAttempt() {
    return Optional.ofNullable(attemptTimeout);
  }

  /** Whether the policy works only with a server that numbers the attempts. */
  boolean needsAttemptNumbers() {
    return maxAttempts != Integer.MAX_VALUE || !backOffs.isEmpty();
  }

  /**
   * Returns the reason for refusing the step if the exception or one of its causes counts as a
   * refusal; otherwise empty.
   */
  Optional<String> refusalIn(Throwable failure) {
    return CauseChain.of(failure)
        .filter(cause ->
            cause instanceof StepRefused
                || refusals.stream().anyMatch(type -> type.isInstance(cause)))
        .findFirst()
        .map(cause -> cause.getMessage() == null ? cause.toString() : cause.getMessage());
  }

  /** Returns the reply to a command whose attempt has failed. */
  StepReply failureReply(JsonMembers command, Throwable failure) {
    int attempt = StepReply.attemptOf(command);
    if (command.has("answer") && command.text("action").equals("do")) {
      // The recheck of a done step has no attempt number.
      return StepReply.failed(describe(failure));
    }
    if (attempt == 0 && needsAttemptNumbers()) {
      return StepReply.failed(
          "the step's attempts and back-off need a newer server: upgrade the server. The failure was "
              + describe(failure));
    }
    return backOffs.isEmpty()
        ? StepReply.failed(describe(failure))
        : StepReply.failed(describe(failure), backOffs.get(Math.min(attempt, backOffs.size()) - 1));
  }

  /** Describes a failure for operators, including its root cause. */
  static String describe(Throwable failure) {
    Throwable root = CauseChain.of(failure).reduce(failure, (outer, cause) -> cause);
    String text = failure.toString();
    boolean shown = text.contains(root.getMessage() == null ? root.toString() : root.getMessage());
    return shown ? text : text + "; caused by " + root;
  }
}
