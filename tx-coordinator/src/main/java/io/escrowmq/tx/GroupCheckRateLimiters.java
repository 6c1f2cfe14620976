package io.escrowmq.tx;

import io.escrowmq.tx.requests.CheckChannel;
import io.escrowmq.tx.rules.CheckPolicy;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Holds the rate limiters of the producer groups that have due transactions. A group that had no
 * due transaction during a whole sweep is removed. Owned by the scheduler's thread, except {@link
 * #stopWaiting} and {@link #backlog}.
 */
final class GroupCheckRateLimiters {

  private final CheckPolicy policy;
  private final CheckChannel channel;
  private final Map<String, GroupCheckRateLimiter> limiters = new HashMap<>();
  private final Set<String> observed = new HashSet<>();
  private final Set<String> touched = new HashSet<>();
  private final Set<String> backlogged = ConcurrentHashMap.newKeySet();
  private final Set<String> waiting = ConcurrentHashMap.newKeySet();

  GroupCheckRateLimiters(CheckPolicy policy, CheckChannel channel) {
    this.policy = policy;
    this.channel = channel;
  }

  /**
   * Starts a run of the scheduler. In each run, the channel is asked at most once whether a group
   * is reachable.
   */
  void beginRun() {
    observed.clear();
  }

  /**
   * Starts a sweep, which determines again which groups have more due transactions than their rate
   * allows.
   */
  void beginSweep() {
    backlogged.clear();
  }

  void endSweep() {
    limiters.keySet().retainAll(touched);
    waiting.retainAll(touched);
    touched.clear();
  }

  GroupCheckRateLimiter of(String group, long nowMs) {
    GroupCheckRateLimiter limiter =
        limiters.computeIfAbsent(group, _ -> new GroupCheckRateLimiter(policy));
    if (observed.add(group)) {
      limiter.observe(observe(group), nowMs);
    }
    touched.add(group);
    return limiter;
  }

  /**
   * Clears the group's waiting flag. Returns true if the group had due transactions and no
   * connected member.
   */
  boolean stopWaiting(String group) {
    return waiting.remove(group);
  }

  /**
   * Whether the group has due transactions and had no connected member when it was last observed.
   */
  boolean isWaiting(String group) {
    return waiting.contains(group);
  }

  void backlog(String group) {
    backlogged.add(group);
  }

  boolean anyBacklog() {
    return !backlogged.isEmpty();
  }

  /**
   * Returns whether the group is reachable. Adds the group to {@code waiting} before querying the
   * channel, so that a member that connects in between is not missed.
   */
  private boolean observe(String group) {
    waiting.add(group);
    boolean reachable = channel.reachable(group);
    if (reachable) {
      waiting.remove(group);
    }
    return reachable;
  }

  /** Whether there is a backlog and none of the backlogged groups has a token. */
  boolean allBackloggedAreThrottled(long nowMs) {
    for (String group : backlogged) {
      if (of(group, nowMs).hasToken()) {
        return false;
      }
    }
    return !backlogged.isEmpty();
  }
}
