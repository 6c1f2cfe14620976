package io.escrowmq.storage.raft;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.library.SyncTimes;
import java.time.Duration;
import java.util.Optional;

/**
 * How well a member can lead a shard, as it tells the others: why it refuses messages, if so;
 * whether it has taken them for a while; and how long a sync takes as a rule, 0 if unknown.
 */
record Fitness(String refuses, boolean steady, int syncMs) {

  /** Nothing is known against it. */
  static final Fitness GOOD = new Fitness("", true, 0);

  private static final int MOST_CHARACTERS = 300;

  /** Shorter syncs hold up nobody. */
  private static final int SLOW_MS = 150;

  private static final int MUCH = 4;

  Fitness {
    refuses = refuses.substring(0, Math.min(refuses.length(), MOST_CHARACTERS));
  }

  boolean takesMessages() {
    return refuses.isEmpty();
  }

  /** False if no other member can be better. */
  boolean mayBeWorse() {
    return !takesMessages() || syncMs > SLOW_MS;
  }

  /** Whether the other member would serve senders who are refused or held up here. */
  boolean isWorseThan(Fitness other) {
    return other.takesMessages()
        && (!takesMessages()
            || (syncMs > SLOW_MS && other.syncMs > 0 && syncMs > MUCH * other.syncMs));
  }

  /** Whether a shard may go back to this member from the other one without coming again soon. */
  boolean isSteadilyAsGoodAs(Fitness other) {
    return takesMessages() && steady && (syncMs <= SLOW_MS || syncMs <= 2 * other.syncMs);
  }

  /** Smaller is better. */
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
   * Whether this member can lead. What was full a while ago may soon be so again, and does not
   * count as steady: else a shard would go to and fro. One thread looks; others ask.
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

    /** Looks once; the reason is why no messages are taken, if so. */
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
