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
final class GroupCheckPacers {

  private final CheckPolicy policy;
  private final CheckChannel channel;
  private final Map<String, GroupCheckPacer> paces = new HashMap<>();
  private final Set<String> observed = new HashSet<>();
  private final Set<String> touched = new HashSet<>();
  private final Set<String> backlogged = ConcurrentHashMap.newKeySet();
  private final Set<String> waiting = ConcurrentHashMap.newKeySet();

  GroupCheckPacers(CheckPolicy policy, CheckChannel channel) {
    this.policy = policy;
    this.channel = channel;
  }

  /** Starts a run, in which each group's reachability is queried again, once. */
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
    paces.keySet().retainAll(touched);
    waiting.retainAll(touched);
    touched.clear();
  }

  GroupCheckPacer of(String group, long nowMs) {
    GroupCheckPacer pace = paces.computeIfAbsent(group, _ -> new GroupCheckPacer(policy));
    if (observed.add(group)) {
      pace.observe(observe(group), nowMs);
    }
    touched.add(group);
    return pace;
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
   * Sets the waiting flag before querying the channel, so that a member that connects in between is
   * not missed.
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
