package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.library.LoyalNode;
import io.escrowmq.storage.raft.library.MemberOptions;
import io.escrowmq.storage.raft.library.SyncTimes;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member without a store, which lets one of two machines with stores form a majority when the other is lost. Acknowledged data may exist only in the witness's log and in one store, so the witness retains any log that a store lacks, and it can win an election. As leader, it brings a store up to date and transfers the leadership.
 */
final class WitnessMember implements OpenMember {

  private static final Logger log = LoggerFactory.getLogger(WitnessMember.class);

  /**
   * The maximum amount of log between snapshots. A witness's snapshots are cheap, and let JRaft drop the log.
   */
  private static final long MOST_BETWEEN_SNAPSHOTS = 64 << 20;

  /**
   * How long a gap must last before it is reported, because a store that is being opened does not report its data.
   */
  private static final Duration MOMENT = Duration.ofSeconds(10);

  private final GroupSettings settings;
  private final GroupSettings.Witnessing limits;
  private final Node node;
  private final WitnessMachine machine;
  private final ElectionPace pace;
  private final FollowerConnections connections;
  private final TimeSource clock;
  private volatile boolean snapshotting;
  private long snapshotNanos;

  /**
   * The last time at which the witness together with any one store had all data.
   */
  private long wholeNanos;

  private WitnessMember(
      GroupSettings settings,
      Node node,
      WitnessMachine machine,
      ElectionPace pace,
      TimeSource clock) {
    this.settings = settings;
    this.limits = settings.witness().orElseThrow();
    this.node = node;
    this.machine = machine;
    this.pace = pace;
    this.connections = new FollowerConnections(settings, node, clock);
    this.clock = clock;
    this.snapshotNanos = clock.nanos();
    this.wholeNanos = clock.nanos();
  }

  /**
   * Opens the witness with its existing log. Blocks.
   */
  static WitnessMember open(
      GroupSettings settings,
      Configuration founders,
      Transport transport,
      ShardMember.Surroundings around)
      throws IOException {
    LoyalNode node =
        new LoyalNode(settings.group(), GroupSettings.peer(transport.self()), around.clock());
    WitnessMachine machine = new WitnessMachine(settings.list(), around.wakeUp());
    MemberOptions options = transport.nodeOptions();
    SyncTimes syncs = new SyncTimes(around.clock());
    NodeSetup.apply(options, settings, syncs);
    var pace = new ElectionPace(node, options, syncs);
    NodeSetup.begin(node, options, founders, machine, machine::failure);
    return new WitnessMember(settings, node, machine, pace, around.clock());
  }

  @Override
  public @Nullable Throwable failure() {
    return machine.failure();
  }

  @Override
  public boolean leads() {
    return machine.leads();
  }

  @Override
  public boolean hasEntries() {
    return node.getLastLogIndex() > 0;
  }

  @Override
  public long end() {
    return machine.kept().last().end();
  }

  @Override
  public MemberState.Keeps keeps() {
    return machine.hasGap() ? MemberState.Keeps.LOG_WITH_GAP : MemberState.Keeps.LOG;
  }

  @Override
  public void care(long lateMs) {
    if (!machine.leads()) {
      connections.keep();
    } else if (node.getNodeState() == State.STATE_LEADER) {
      handOver();
    }
    pace.adapt(lateMs, true);
    long leastEnd = limits.leastEnd().getAsLong();
    compareWithStores(leastEnd);
    dropLogIfDue(leastEnd);
  }

  /**
   * Transfers the leadership to the store with the longest log, which first receives the remaining entries. Retried on failure.
   */
  private void handOver() {
    Status status = node.transferLeadershipTo(PeerId.ANY_PEER);
    if (status.isOk()) {
      log.info("this witness was elected leader of {} and transfers the leadership", settings.group());
    } else {
      log.debug("{} cannot be handed over yet: {}", settings.group(), status);
    }
  }

  /**
   * Detects a gap: a store that was absent for a long time may lack log that only the other store has, and this witness does not.
   */
  private void compareWithStores(long leastEnd) {
    long first = machine.kept().last().first();
    if (leastEnd == GroupSettings.Witnessing.NEVER_HEARD) {
      return; // keep the previous state
    }
    if (leastEnd >= first) {
      wholeNanos = clock.nanos();
      if (machine.hasGap()) {
        machine.setGap(false);
        log.info("{}: every store has the log that this witness no longer has", settings.group());
      }
    } else if (!machine.hasGap() && clock.nanos() - wholeNanos > MOMENT.toNanos()) {
      machine.setGap(true);
      log.warn(
          "{}: one store has the log up to {} only, and this witness has it from {} on: until that"
              + " store is up to date, the other one alone has everything",
          settings.group(),
          leastEnd,
          first);
    }
  }

  /**
   * Drops the log that every store has. Beyond the size limit, also drops log that a store lacks.
   */
  private void dropLogIfDue(long leastEnd) {
    WitnessMachine.KeptLog kept = machine.kept();
    long news = kept.last().end() - kept.droppable();
    GroupSettings.Timing timing = settings.timing();
    boolean late = clock.nanos() - snapshotNanos > timing.checkpointInterval().toNanos();
    boolean due =
        news >= Math.min(timing.checkpointBytes(), MOST_BETWEEN_SNAPSHOTS) || (late && news > 0);
    boolean isLacked = kept.droppable() > kept.last().first() && leastEnd <= kept.droppable();
    if (due && !snapshotting && (!isLacked || kept.sizeBytes() > limits.mostBytes())) {
      dropLog();
    }
  }

  private void dropLog() {
    snapshotting = true;
    snapshotNanos = clock.nanos();
    node.snapshot(status -> {
      snapshotting = false;
      if (!status.isOk()) {
        log.info("{} could not drop its old log: {}", settings.group(), status.getErrorMsg());
      }
    });
  }

  @Override
  public String describe() {
    WitnessMachine.KeptLog kept = machine.kept();
    return NodeSetup.describe(node)
        + "; a witness with the log from "
        + kept.last().first()
        + " to "
        + kept.last().end()
        + (machine.hasGap() ? ", and a store lacks what was before" : "")
        + (machine.failure() == null ? "" : "; failed: " + machine.failure());
  }

  @Override
  public void close() {
    NodeSetup.end(node);
  }
}
