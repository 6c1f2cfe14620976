package io.escrowmq.light.internal;

import java.time.Duration;
import java.util.List;

/** How a broker is told when a message that is sent back is to come again. */
public final class DelayLevels {

  /** Never: it is a dead letter. */
  public static final int NEVER = -1;

  /** After a pause that the broker chooses, and that grows with each attempt. */
  public static final int USUAL = 0;

  /** What every server has by number, from 1 on. */
  private static final List<Integer> SECONDS =
      List.of(
          1, 5, 10, 30, 60, 120, 180, 240, 300, 360, 420, 480, 540, 600, 1200, 1800, 3600, 7200);

  /** The usual pauses begin with that of 10 s. */
  private static final int FIRST_USUAL = 2;

  private static final int SECOND_MS = 1_000;

  private DelayLevels() {}

  /** The pauses of {@link #USUAL}, unless the group has others. */
  public static List<Duration> usualPauses() {
    return SECONDS.stream().skip(FIRST_USUAL).map(Duration::ofSeconds).toList();
  }

  /**
   * The level if it is the number of a pause; else that of the usual one after so many attempts.
   */
  static int numberOf(int level, int attempts) {
    return level > 0 && level <= SECONDS.size()
        ? level
        : FIRST_USUAL + Math.min(attempts, SECONDS.size() - FIRST_USUAL);
  }

  /** The number of a pause, or else its milliseconds, which only EscrowMQ reads; 1 s at least. */
  public static int of(Duration pause) {
    int ms = (int) Math.min(Math.max(pause.toMillis(), SECOND_MS), Integer.MAX_VALUE);
    int level = ms % SECOND_MS == 0 ? SECONDS.indexOf(ms / SECOND_MS) + 1 : 0;
    return level > 0 ? level : ms;
  }
}
