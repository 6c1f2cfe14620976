package io.escrowmq.server.outbox;

/**
 * A failure that keeps the server from sending the rows of an application's outbox.
 *
 * @param durationMs the time since the first of the consecutive failures
 */
public record TableStall(String cause, long durationMs) {
  /** Covers a restart of the database or a takeover of a shard. */
  private static final long TOLERATED_MS = 10_000;

  /** Whether the failure has lasted long enough for a finding. */
  public boolean isLasting() {
    return durationMs >= TOLERATED_MS;
  }
}
