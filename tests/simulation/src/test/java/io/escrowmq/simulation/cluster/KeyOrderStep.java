package io.escrowmq.simulation.cluster;

import java.util.SplittableRandom;

/**
 * A step of a {@link KeyOrderRun}. Steps overlap, like those of any cluster.
 *
 * @param subject chooses a key, a consumer, a dead letter, a server or a set of shards
 * @param amount the number of messages or queues, or the seconds that a fault lasts
 */
public record KeyOrderStep(Kind kind, int subject, int amount, int thenWaitMs) {
  /** The kinds of steps. Each kind of send gives one message a behaviour, and adds followers. */
  public enum Kind {
    SEND,
    /** The first two attempts fail. */
    SEND_FLAKY,
    /** The message is returned more often than it has attempts. */
    SEND_POSTPONED,
    /** The call succeeds, often after more than one lease's duration. */
    SEND_SLOW,
    /** Each call hangs until its timeout. Like the next three kinds, this lasts until a repair. */
    SEND_HANGING,
    SEND_POISON,
    /** The consumer asks for a dead letter. */
    SEND_REJECTED,
    /** Each call kills its process. */
    SEND_CRASHING,
    HAND_OVER,
    KILL_CONSUMER,
    PAUSE_CONSUMER,
    RESEND,
    PURGE,
    MOVE,
    HANDLE,
    SKIP,
    RETRY_NOW,
    RESET,
    RESIZE,
    GROW,
    KILL_SERVER,
    RESTART_SERVER,
    PAUSE_SERVER,
    FAIL_WRITES
  }

  public static KeyOrderStep of(Kind kind, SplittableRandom random) {
    return new KeyOrderStep(
        kind,
        random.nextInt(ClusterStep.SUBJECTS),
        random.nextInt(ClusterStep.MAX_AMOUNT) + 1,
        random.nextInt(random.nextBoolean() ? 200 : 4_000));
  }

  long durationMs() {
    return amount * 1_500L;
  }

  @Override
  public String toString() {
    return "%s[subject=%d, amount=%d], then %d ms".formatted(kind, subject, amount, thenWaitMs);
  }
}
