package io.escrowmq.light;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The action to take for a message on which a listener failed. Immutable. */
public final class Verdict {

  enum Kind {
    RETRY,
    POSTPONE,
    DEAD_LETTER,
    DONE
  }

  private final Kind kind;
  private final @Nullable Duration pause;
  private final @Nullable Throwable cause;
  private final @Nullable Boolean keyWaits;

  private Verdict(Kind kind, @Nullable Duration pause) {
    this(kind, pause, null, null);
  }

  private Verdict(
      Kind kind, @Nullable Duration pause, @Nullable Throwable cause, @Nullable Boolean keyWaits) {
    this.keyWaits = keyWaits;
    this.kind = kind;
    this.pause = pause;
    this.cause = cause;
  }

  /**
   * Retries the message after the backoff that {@link Listening#retryAfter} defines for this
   * attempt.
   */
  public static Verdict retry() {
    return new Verdict(Kind.RETRY, null);
  }

  /** Retries the message after this backoff, which must be at least 1 ms. */
  public static Verdict retryAfter(Duration pause) {
    if (pause.toMillis() < 1) {
      throw new IllegalArgumentException("the retry backoff must be 1 ms or more, not " + pause);
    }
    return new Verdict(Kind.RETRY, pause);
  }

  /**
   * Keeps the message in this client, and repeats the same attempt after the pause, which must be
   * at least 1 ms. For failures that the message has not caused, such as a database outage.
   */
  public static Verdict postpone(Duration pause) {
    return new Verdict(Kind.POSTPONE, retryAfter(pause).pause);
  }

  /**
   * Moves the message to the group's dead letters immediately. A broadcast has no dead letters, so
   * its message is dropped.
   */
  public static Verdict deadLetter() {
    return new Verdict(Kind.DEAD_LETTER, null);
  }

  /** Treats the message as processed. */
  public static Verdict done() {
    return new Verdict(Kind.DONE, null);
  }

  /**
   * Returns this verdict with the exception that a dead letter names instead of the listener's, for
   * example an unwrapped cause, or an exception without confidential text.
   */
  public Verdict causedBy(Throwable exception) {
    return new Verdict(kind, pause, exception, keyWaits);
  }

  /** Returns this verdict with its own choice in place of {@link Listening#keyWaits}. */
  public Verdict keyWaits(boolean waits) {
    return new Verdict(kind, pause, cause, waits);
  }

  Optional<Boolean> keyWaits() {
    return Optional.ofNullable(keyWaits);
  }

  Optional<Throwable> cause() {
    return Optional.ofNullable(cause);
  }

  Kind kind() {
    return kind;
  }

  Optional<Duration> pause() {
    return Optional.ofNullable(pause);
  }

  @Override
  public String toString() {
    return pause == null ? kind.name() : kind + " after " + pause;
  }
}
