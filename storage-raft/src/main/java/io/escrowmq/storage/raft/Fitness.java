package io.escrowmq.storage.raft;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.library.SyncTimes;
import java.time.Duration;
import java.util.Optional;

/**
 * How well a member can lead a shard, as reported to the other members: the reason why it rejects messages, if any; whether it has been accepting messages for a while; and its typical sync time, or 0 if unknown.
 */
record Fitness(String refuses, boolean steady, int syncMs) {

  /**
   * No problem is known.
   */
  static final Fitness GOOD = new Fitness("", true, 0);

  private static final int MOST_CHARACTERS = 300;

  /**
   * Syncs up to this duration do not count as slow.
   */
  private static final int SLOW_MS = 150;

  private static final int MUCH = 4;

  Fitness {
    refuses = refuses.substring(0, Math.min(refuses.length(), MOST_CHARACTERS));
  }

  boolean takesMessages() {
    return refuses.isEmpty();
  }

  /**
   * Returns false if no other member can be better.
   */
  boolean mayBeWorse() {
    return !takesMessages() || syncMs > SLOW_MS;
  }

  /**
   * Whether the other member would serve senders that this member rejects or delays.
   */
  boolean isWorseThan(Fitness other) {
    return other.takesMessages()
        && (!takesMessages()
            || (syncMs > SLOW_MS && other.syncMs > 0 && syncMs > MUCH * other.syncMs));
  }

  /**
   * Whether a shard can move back to this member from the other member without having to move again soon.
   */
  boolean isSteadilyAsGoodAs(Fitness other) {
    return takesMessages() && steady && (syncMs <= SLOW_MS || syncMs <= 2 * other.syncMs);
  }

  /**
   * Returns a rank; lower is better.
   */
  int rank() {
    return takesMessages() ? steady ? 0 : 1 : 2;
  }

  void write(ByteWriter out) {
    out.modifiedUtf8(refuses).bool(steady).int32(syncMs);
  }

  static Fitness read(ByteReader in) {
    return new Fitness(in.modifiedUtf8(), in.bool(), in.int32());
  }

  /**
   * Tracks this member's fitness. A member that was recently full may soon be full again and does not count as steady, so that a shard does not flap between members. One thread updates the fitness, and any thread may read it.
   */
  static final class Watch {

    private static final Duration STEADY = Duration.ofMinutes(5);

    private final SyncTimes syncs;
    private final TimeSource clock;
    private boolean hasRefused;
    private long refusedNanos;
    private volatile Fitness now = Fitness.GOOD;

    Watch(SyncTimes syncs, TimeSource clock) {
      this.syncs = syncs;
      this.clock = clock;
    }

    /**
     * Updates the fitness. The argument is the reason why the member rejects messages, if any.
     */
    void look(Optional<? extends StorageException> reason) {
      if (reason.isPresent()) {
        hasRefused = true;
        refusedNanos = clock.nanos();
      }
      boolean steady = !hasRefused || clock.nanos() - refusedNanos > STEADY.toNanos();
      String refuses = reason.map(why -> String.valueOf(why.getMessage())).orElse("");
      now = new Fitness(refuses, steady, syncs.typicalMs());
    }

    Fitness now() {
      return now;
    }
  }
}
