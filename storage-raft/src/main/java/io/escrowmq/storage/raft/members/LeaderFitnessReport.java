package io.escrowmq.storage.raft.members;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.library.SyncLatencyTracker;
import java.time.Duration;
import java.util.Optional;

/**
 * How well a member can lead a shard, as reported to the other members: the reason why it rejects
 * messages, if any; whether it has rejected none in the last five minutes ({@code steady}); and its
 * typical sync time, or 0 if unknown.
 */
public record LeaderFitnessReport(String refusalReason, boolean steady, int syncMs) {

  /** No problem is known. */
  public static final LeaderFitnessReport GOOD = new LeaderFitnessReport("", true, 0);

  private static final int MAX_REASON_LENGTH = 300;

  /** Syncs up to this duration do not count as slow. */
  private static final int SLOW_MS = 150;

  private static final int SLOWDOWN_FACTOR = 4;

  public LeaderFitnessReport {
    refusalReason = refusalReason.substring(0, Math.min(refusalReason.length(), MAX_REASON_LENGTH));
  }

  public boolean acceptsMessages() {
    return refusalReason.isEmpty();
  }

  /**
   * Whether another member could be a fitter leader, because this member rejects messages or has
   * slow syncs.
   */
  public boolean mayBeWorse() {
    return !acceptsMessages() || syncMs > SLOW_MS;
  }

  /**
   * Whether {@code other} accepts messages, while this member either rejects them or has slow syncs
   * that take over four times as long as those of {@code other}.
   */
  public boolean isWorseThan(LeaderFitnessReport other) {
    return other.acceptsMessages()
        && (!acceptsMessages()
            || (syncMs > SLOW_MS && other.syncMs > 0 && syncMs > SLOWDOWN_FACTOR * other.syncMs));
  }

  /**
   * Whether the leadership can return from the other member to this member without moving again
   * soon: this member has accepted messages for five minutes, and its syncs are not slow, or take
   * at most twice as long as those of {@code other}.
   */
  public boolean isSteadilyAsGoodAs(LeaderFitnessReport other) {
    return acceptsMessages() && steady && (syncMs <= SLOW_MS || syncMs <= 2 * other.syncMs);
  }

  /**
   * Returns 0 if the member steadily accepts messages, 1 if it accepts them but recently did not,
   * and 2 if it rejects them.
   */
  public int rank() {
    return acceptsMessages() ? steady ? 0 : 1 : 2;
  }

  void write(ByteWriter out) {
    out.modifiedUtf8(refusalReason).bool(steady).int32(syncMs);
  }

  static LeaderFitnessReport read(ByteReader in) {
    return new LeaderFitnessReport(in.modifiedUtf8(), in.bool(), in.int32());
  }

  /**
   * Tracks this member's fitness. A member that was recently full may soon be full again and does
   * not count as steady, so that a shard does not flap between members. One thread updates the
   * fitness, and any thread may read it.
   */
  public static final class Monitor {

    private static final Duration STEADY_AFTER = Duration.ofMinutes(5);

    private final SyncLatencyTracker syncs;
    private final TimeSource clock;
    private boolean hasRefused;
    private long refusedNanos;
    private volatile LeaderFitnessReport current = LeaderFitnessReport.GOOD;

    public Monitor(SyncLatencyTracker syncs, TimeSource clock) {
      this.syncs = syncs;
      this.clock = clock;
    }

    /** Updates the fitness. The argument is the reason why the member rejects messages, if any. */
    public void update(Optional<? extends StorageException> reason) {
      if (reason.isPresent()) {
        hasRefused = true;
        refusedNanos = clock.nanos();
      }
      boolean steady = !hasRefused || clock.nanos() - refusedNanos > STEADY_AFTER.toNanos();
      String refuses = reason.map(why -> String.valueOf(why.getMessage())).orElse("");
      current = new LeaderFitnessReport(refuses, steady, syncs.typicalMs());
    }

    public LeaderFitnessReport current() {
      return current;
    }
  }
}
