package io.escrowmq.light;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What becomes of a message on which a listener failed. Immutable. */
public final class Verdict {

  enum Kind {
    RETRY,
    DEAD_LETTER,
    DONE
  }

  private final Kind kind;
  private final @Nullable Duration pause;

  private Verdict(Kind kind, @Nullable Duration pause) {
    this.kind = kind;
    this.pause = pause;
  }

  /** It comes again, after the pause that {@link Listening#retryAfter} has for this attempt. */
  public static Verdict retry() {
    return new Verdict(Kind.RETRY, null);
  }

  /** It comes again after this pause, of 1 ms or more. */
  public static Verdict retryAfter(Duration pause) {
    if (pause.toMillis() < 1) {
      throw new IllegalArgumentException("a pause lasts 1 ms or more, not " + pause);
    }
    return new Verdict(Kind.RETRY, pause);
  }

  /** It goes to the group's dead letters at once. Broadcasts have none, and are dropped. */
  public static Verdict deadLetter() {
    return new Verdict(Kind.DEAD_LETTER, null);
  }

  /** It counts as worked on. */
  public static Verdict done() {
    return new Verdict(Kind.DONE, null);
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
