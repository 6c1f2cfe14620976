package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import io.escrowmq.storage.raft.library.LeaderStickyNode;
import io.escrowmq.storage.raft.library.MajorityLease;
import io.escrowmq.storage.raft.library.MemberTimers;
import io.escrowmq.storage.raft.library.SyncLatencyTracker;
import java.nio.file.Files;

/**
 * Adapts this member's election timeout. The timeout never drops below the configured value,
 * because the leader's lease relies on that minimum. A member whose own thread wakes up late cannot
 * distinguish a failed leader from a busy machine, so it waits longer: as a follower for the
 * leader's heartbeats, and as the leader for a majority's responses. Without a leader, the next
 * election starts soon; but the longer connected members fail to elect one, the wider the random
 * delay becomes, so that split votes do not repeat forever. A member with a full or slow disk lets
 * other members start elections first. Used only by the member's maintenance thread.
 */
final class ElectionTimeoutTuner {

  private static final int MIN_JITTER_MS = 300;
  private static final int MAX_JITTER_MS = 2_000;
  private static final int MAX_TIMEOUT_FACTOR = 3;

  /**
   * The number of heartbeats per election timeout. The requests of a {@link MajorityLease} count as
   * heartbeats too.
   */
  private static final int HEARTBEATS = 5;

  /**
   * The election timeout is extended by this multiple of the scheduling delay that this member
   * observes, because a request and its response pass through several threads that may each be
   * late.
   */
  private static final int DELAYS = 4;

  /**
   * The factor by which the recorded scheduling delays shrink in each maintenance round. With the
   * default election timeout, a tenth is left after ten seconds.
   */
  private static final double DECAY = 0.97;

  private final LeaderStickyNode node;
  private final NodeOptions options;
  private final SyncLatencyTracker syncs;
  private final int minTimeoutMs;
  private double longestDelayMs;

  /**
   * The second-longest recent scheduling delay, which determines the timeout. A single long delay
   * indicates a pause of this process rather than general slowness.
   */
  private double delayMs;

  ElectionTimeoutTuner(LeaderStickyNode node, NodeOptions options, SyncLatencyTracker syncs) {
    this.node = node;
    this.options = options;
    this.syncs = syncs;
    this.minTimeoutMs = options.getElectionTimeoutMs();
    options.getRaftOptions().setMaxElectionDelayMs(MIN_JITTER_MS);
    options.getRaftOptions().setElectionHeartbeatFactor(HEARTBEATS);
  }

  SyncLatencyTracker syncs() {
    return syncs;
  }

  /**
   * Lets the preferred leader of a new group start the first election, because moving a shard takes
   * much longer. Must be called before the node starts its election timer.
   */
  void prepareFirstElection(GroupSettings settings) {
    MemberTimers.setCandidacyDelayed(
        node.getNodeId(),
        Files.notExists(RaftNodeLifecycle.votes(settings.directory()))
            && (settings.isWitness()
                || !settings.preferred().equals(node.getNodeId().getPeerId())));
  }

  /**
   * Adjusts the timeouts, given that this thread woke up {@code lateMs} late. A member that cannot
   * lead lets other members start elections first.
   */
  void adapt(long lateMs, boolean canLead) {
    recordDelay((double) lateMs);
    boolean hasLeader = node.getLeaderId() != null;
    RaftOptions raft = options.getRaftOptions();
    int extendedMs =
        (int)
            Math.clamp(
                minTimeoutMs + DELAYS * delayMs, minTimeoutMs, MAX_TIMEOUT_FACTOR * minTimeoutMs);
    int targetMs = hasLeader ? extendedMs : minTimeoutMs;
    int current = options.getElectionTimeoutMs();
    if (targetMs > current * 1.25 || targetMs < current * 0.75) {
      raft.setElectionHeartbeatFactor(HEARTBEATS * targetMs / minTimeoutMs);
      node.resetElectionTimeoutMs(targetMs); // restarts the election timer
    }
    MemberTimers.setCandidacyDelayed(node.getNodeId(), !canLead || syncs.isSlow());
    long leaderlessMs = node.leaderless().toMillis();
    raft.setMaxElectionDelayMs(Math.clamp(leaderlessMs / 4, MIN_JITTER_MS, MAX_JITTER_MS));
  }

  private void recordDelay(double lateMs) {
    delayMs *= DECAY;
    longestDelayMs *= DECAY;
    if (lateMs > longestDelayMs) {
      delayMs = longestDelayMs;
      longestDelayMs = lateMs;
    } else {
      delayMs = Math.max(delayMs, lateMs);
    }
  }
}
