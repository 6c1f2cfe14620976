package io.escrowmq.storage.raft.members;

import java.time.Duration;

/**
 * The instants at which a server maintains its groups. They are the same for all groups, so that
 * the groups' lease renewals fit into one {@link HeartbeatBatcher batch}.
 */
public record MaintenanceRounds(long periodNanos) {

  private static final int ROUNDS_PER_ELECTION_TIMEOUT = 8;

  public static MaintenanceRounds of(Duration electionTimeout) {
    return new MaintenanceRounds(electionTimeout.toNanos() / ROUNDS_PER_ELECTION_TIMEOUT);
  }

  /** Returns the positive time from a reading of the monotonic clock until the next round. */
  public long nanosUntilNext(long nowNanos) {
    return periodNanos - Math.floorMod(nowNanos, periodNanos);
  }
}
