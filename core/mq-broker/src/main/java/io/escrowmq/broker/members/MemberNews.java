package io.escrowmq.broker.members;

import io.escrowmq.broker.runtime.Background;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Tells groups that their members changed. Of the first change after a quiet time those hear at
 * once that have been there for a moment: until they share out queues again, the newcomer has none.
 * Of further changes everybody hears together, once nothing changed for a moment. A client that
 * hears of each newcomer, or of itself while its heartbeat is under way, shares out queues under a
 * subscription that the broker has not heard of, and stands still until its next heartbeat (seen in
 * the push client 5.5.0: {@code RebalancePushImpl.messageQueueChanged}). Thread-safe.
 */
public final class MemberNews {

  /** So long nothing must change; half of what a new owner waits for the former one. */
  public static final Duration QUIET = Duration.ofMillis(500);

  /** While members come all the time, the others hear of it every so often. */
  public static final Duration LONGEST = Duration.ofSeconds(3);

  private final Background background;
  private final Audience audience;
  private final Map<String, Change> changes = new HashMap<>();

  /** The members of groups. Neither method may block. */
  interface Audience {

    /** Tells those that have been there for a moment, and says who they are. */
    Set<Membership> tellSettled(String group, Membership changed);

    void tell(String group, Set<Membership> butNot);
  }

  /** What changed in a group that is not quiet yet. */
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
   * A member came, left, or wants something else.
   *
   * @param alone whether nobody else is in the group: then the next change is the first one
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
