package io.escrowmq.broker.members;

import io.escrowmq.broker.runtime.Background;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Notifies consumer groups of membership changes. The first change after a quiet period is sent immediately to the established members, because the new member gets no queues until they rebalance. Further changes are debounced and sent to all members together. A client that is notified of every new member, or of its own join while its heartbeat is in flight, rebalances with a subscription that the broker has not received, and stalls until its next heartbeat (observed in push client 5.5.0: {@code RebalancePushImpl.messageQueueChanged}). Thread-safe.
 */
public final class MemberNews {

  /**
   * The time without changes after which a group is notified. Half of a new queue owner's wait for the previous owner.
   */
  public static final Duration QUIET = Duration.ofMillis(500);

  /**
   * The maximum delay of a notification while members keep joining or leaving.
   */
  public static final Duration LONGEST = Duration.ofSeconds(3);

  private final Background background;
  private final Audience audience;
  private final Map<String, Change> changes = new HashMap<>();

  /**
   * Sends notifications to the members of a group. Neither method may block.
   */
  interface Audience {

    /**
     * Notifies the established members other than the changed member, and returns them.
     */
    Set<Membership> tellSettled(String group, Membership changed);

    void tell(String group, Set<Membership> butNot);
  }

  /**
   * The notification state of a group whose quiet period has not yet elapsed.
   */
  private static final class Change {
    private long firstNanos;
    private long lastNanos;
    private boolean untold = true;
    private boolean alone;
    private Set<Membership> told = Set.of();

    Change(long nowNanos) {
      this.firstNanos = nowNanos;
      this.lastNanos = nowNanos;
    }

    private void another(long nowNanos, boolean inEmptyGroup) {
      alone = inEmptyGroup;
      firstNanos = untold ? firstNanos : nowNanos;
      lastNanos = nowNanos;
      untold = true;
      told = Set.of();
    }

    private long leftNanos(long nowNanos) {
      long quiet = lastNanos + QUIET.toNanos() - nowNanos;
      return untold ? Math.min(quiet, firstNanos + LONGEST.toNanos() - nowNanos) : quiet;
    }

    private Set<Membership> tellingAt(long nowNanos) {
      Set<Membership> butNot = told;
      lastNanos = nowNanos;
      untold = false;
      told = Set.of();
      return butNot;
    }
  }

  MemberNews(Background background, Audience audience) {
    this.background = background;
    this.audience = audience;
  }

  /**
   * Called when a member joins, leaves or changes its subscriptions.
   * @param alone whether the group has no other member, in which case the next change is treated as a first change
   */
  void changed(String group, Membership member, boolean alone) {
    long now = background.time().nanos();
    boolean quiet;
    synchronized (changes) {
      Change change = changes.get(group);
      quiet = change == null;
      if (change == null) {
        change = new Change(now);
        changes.put(group, change);
      }
      boolean first = quiet || change.alone;
      change.another(now, alone);
      if (first) {
        change.told = audience.tellSettled(group, member);
      }
    }
    if (quiet) {
      look(group, QUIET.toNanos());
    }
  }

  private void look(String group, long afterNanos) {
    long afterMs = Math.ceilDiv(afterNanos, TimeUnit.MILLISECONDS.toNanos(1));
    background.scheduler().after(afterMs, () -> look(group));
  }

  private void look(String group) {
    long leftNanos;
    synchronized (changes) {
      Change known = changes.get(group);
      if (known == null) {
        return;
      }
      long now = background.time().nanos();
      leftNanos = known.leftNanos(now);
      if (leftNanos <= 0) {
        if (!known.untold) {
          changes.remove(group);
          return;
        }
        audience.tell(group, known.tellingAt(now));
        leftNanos = QUIET.toNanos();
      }
    }
    look(group, leftNanos);
  }
}
