package io.escrowmq.light.internal;

import java.time.Duration;
import java.util.List;

/** The delay levels that tell a broker when to redeliver a message that is sent back. */
public final class DelayLevels {

  /** No redelivery: the message becomes a dead letter. */
  public static final int NEVER = -1;

  /** Redelivery after a backoff that the broker chooses and that grows with each attempt. */
  public static final int DEFAULT = 0;

  /** The delays of the levels that every server supports, starting at level 1. */
  private static final List<Integer> SECONDS =
      List.of(
          1, 5, 10, 30, 60, 120, 180, 240, 300, 360, 420, 480, 540, 600, 1200, 1800, 3600, 7200);

  /** The index in {@code SECONDS} of the first default backoff, 10 s. */
  private static final int FIRST_DEFAULT_INDEX = 2;

  private static final int SECOND_MS = 1_000;

  private DelayLevels() {}

  /** Returns the backoffs of {@link #DEFAULT}, which apply unless the group configures others. */
  public static List<Duration> defaultBackoffs() {
    return SECONDS.stream().skip(FIRST_DEFAULT_INDEX).map(Duration::ofSeconds).toList();
  }

  /**
   * Returns {@code level} if it is a standard level (1 to 18); otherwise the level of the default
   * backoff after this number of attempts.
   */
  static int numberOf(int level, int attempts) {
    return level > 0 && level <= SECONDS.size()
        ? level
        : FIRST_DEFAULT_INDEX + Math.min(attempts, SECONDS.size() - FIRST_DEFAULT_INDEX);
  }

  /**
   * Returns the standard level that equals the delay, or else the delay in milliseconds, which only
   * EscrowMQ understands. The minimum delay is 1 s.
   */
  public static int of(Duration pause) {
    int ms = (int) Math.min(Math.max(pause.toMillis(), SECOND_MS), Integer.MAX_VALUE);
    int level = ms % SECOND_MS == 0 ? SECONDS.indexOf(ms / SECOND_MS) + 1 : 0;
    return level > 0 ? level : ms;
  }
}
