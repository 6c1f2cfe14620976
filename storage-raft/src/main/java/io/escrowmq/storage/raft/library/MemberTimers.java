package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.entity.NodeId;
import com.alipay.sofa.jraft.util.SPI;
import com.alipay.sofa.jraft.util.timer.DefaultRaftTimerFactory;
import com.alipay.sofa.jraft.util.timer.Timeout;
import com.alipay.sofa.jraft.util.timer.Timer;
import com.alipay.sofa.jraft.util.timer.TimerTask;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * Replaces JRaft's default timer factory, whose timers wake up at a fixed rate. Each node has four
 * timers, so an idle server would wake up a thousand times a second.
 */
@SPI(priority = 10)
public final class MemberTimers extends DefaultRaftTimerFactory {

  /** The factor by which a candidate waits longer for votes than JRaft's default. */
  private static final int VOTE_TIMEOUT_FACTOR = 2;

  /** The factor by which a member that would be a poor leader delays its candidacy. */
  private static final int CANDIDACY_DELAY_FACTOR = 3;

  /** The node names of the members that delay their candidacy. */
  private static final Set<String> DELAYED_CANDIDATES = ConcurrentHashMap.newKeySet();

  /**
   * Sets whether this member lets other members start elections first. Only the member's own
   * candidacy is delayed; a longer election timeout would also delay its votes for other
   * candidates.
   */
  public static void setCandidacyDelayed(NodeId node, boolean delayed) {
    if (delayed) {
      DELAYED_CANDIDATES.add(node.toString());
    } else {
      DELAYED_CANDIDATES.remove(node.toString());
    }
  }

  /** Returns whether this member lets other members start elections first. */
  public static boolean isCandidacyDelayed(NodeId node) {
    return DELAYED_CANDIDATES.contains(node.toString());
  }

  @Override
  public Timer getElectionTimer(boolean shared, String name) {
    return new SlowerTimer(
        createTimer(name),
        () -> DELAYED_CANDIDATES.stream().anyMatch(name::endsWith) ? CANDIDACY_DELAY_FACTOR : 1);
  }

  /**
   * Returns a timer that lets a candidate wait longer for votes, because each voter syncs its vote
   * file twice before it responds.
   */
  @Override
  public Timer getVoteTimer(boolean shared, String name) {
    return new SlowerTimer(createTimer(name), () -> VOTE_TIMEOUT_FACTOR);
  }

  /** Multiplies every delay by a factor. */
  private record SlowerTimer(Timer timer, IntSupplier times) implements Timer {

    @Override
    public Timeout newTimeout(TimerTask task, long delay, TimeUnit unit) {
      return timer.newTimeout(task, times.getAsInt() * delay, unit);
    }

    @Override
    public Set<Timeout> stop() {
      return timer.stop();
    }
  }

  @Override
  public Timer createTimer(String name) {
    return new TicklessTimer(name);
  }
}
