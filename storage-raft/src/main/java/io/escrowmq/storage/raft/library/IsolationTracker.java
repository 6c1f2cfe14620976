package io.escrowmq.storage.raft.library;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks whether this member has just reconnected after a network partition. Such a member stays
 * out of elections for a grace period, in which the leader can reach it; otherwise its vote could
 * help a member that missed one heartbeat to depose a healthy leader. The grace period is granted
 * only once until a leader is known again. Without that limit, the long pauses between election
 * attempts would each look like a partition, and no leader would ever be elected. Thread-safe.
 */
final class IsolationTracker {

  /** Silence for this many election timeouts counts as a partition rather than a delay. */
  private static final int PARTITION_TIMEOUTS = 3;

  /** The length of the grace period, in election timeouts. */
  private static final int GRACE_TIMEOUTS = 2;

  private final TimeSource clock;

  /** The members that have requested a vote since the partition ended. */
  private final Set<String> candidates = ConcurrentHashMap.newKeySet();

  private boolean hadContact;
  private boolean wasCutOff;
  private long lastContactNanos;

  /**
   * The last time at which there was a leader. Needed in addition to {@code lastContactNanos},
   * because this member receives no requests while it is the leader itself.
   */
  private long leaderSeenNanos;

  /**
   * When the last partition ended or, if there was none, when this member first heard from another
   * member.
   */
  private long endedNanos;

  /** Whether the grace period has been used since there last was a leader. */
  private boolean graceUsed;

  IsolationTracker(TimeSource clock) {
    this.clock = clock;
    this.leaderSeenNanos = clock.nanos();
  }

  /** Records that there is a leader. */
  synchronized void onLeaderKnown() {
    leaderSeenNanos = clock.nanos();
    graceUsed = false;
  }

  synchronized void onContact(Duration election) {
    long now = clock.nanos();
    long silence = PARTITION_TIMEOUTS * election.toNanos();
    boolean isBack =
        hadContact && now - lastContactNanos > silence && now - leaderSeenNanos > silence;
    if (isBack && !graceUsed) {
      wasCutOff = true;
      graceUsed = true;
      endedNanos = now;
      candidates.clear();
    } else if (!hadContact) {
      endedNanos = now;
    }
    hadContact = true;
    lastContactNanos = now;
  }

  /** Returns how long there has been no leader although members can reach each other. */
  synchronized Duration leaderless(Duration election) {
    long now = clock.nanos();
    boolean silent = now - lastContactNanos > PARTITION_TIMEOUTS * election.toNanos();
    if (!hadContact || silent && !graceUsed) {
      return Duration.ZERO;
    }
    return Duration.ofNanos(Math.min(now - leaderSeenNanos, now - endedNanos));
  }

  /** Records that another member requested this member's vote. */
  void onVoteRequest(String member) {
    candidates.add(member);
  }

  /**
   * Whether this member should still stay out of elections after a partition. The grace period ends
   * early if all other members have requested a vote, because none of them can then be the leader.
   *
   * @param others the number of other members
   */
  synchronized boolean isInGracePeriod(Duration election, int others) {
    return wasCutOff
        && clock.nanos() - endedNanos < GRACE_TIMEOUTS * election.toNanos()
        && candidates.size() < others;
  }
}
