package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.library.LoyalNode;
import io.escrowmq.storage.raft.library.MemberOptions;
import io.escrowmq.storage.raft.library.SyncTimes;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open member with a store: the store, the JRaft node, and the components that connect them.
 */
final class ShardMember implements OpenMember {

  private static final Logger log = LoggerFactory.getLogger(ShardMember.class);

  private final GroupSettings settings;
  private final Node node;
  private final MemberStore store;
  private final ShardMachine machine;
  private final ElectionPace pace;
  private final Voters voters;
  private final FollowerConnections connections;
  private final Fitness.Watch fitness;
  private final Checkpoints checkpoints;
  private volatile boolean closing;

  private ShardMember(
      GroupSettings settings,
      Node node,
      MemberStore store,
      ShardMachine machine,
      ElectionPace pace,
      TimeSource clock) {
    this.fitness = new Fitness.Watch(pace.syncs(), clock);
    this.checkpoints = new Checkpoints(settings, node, clock);
    this.settings = settings;
    this.pace = pace;
    this.node = node;
    this.voters = new Voters(settings, node, clock);
    this.connections = new FollowerConnections(settings, node, clock);
    this.store = store;
    this.machine = machine;
  }

  /**
   * Opens a member on its store. Blocks, including while missing data is fetched from other members.
   */
  static ShardMember open(
      GroupSettings settings,
      Configuration founders,
      MemberStore store,
      Transport transport,
      Surroundings around)
      throws IOException {
    PeerId self = GroupSettings.peer(transport.self());
    LoyalNode node = new LoyalNode(settings.group(), self, around.clock());
    CatchUp catchUp =
        new CatchUp(store, new OtherMembers(settings, transport, store::isEnding, around.clock()));
    ShardMachine machine =
        new ShardMachine(settings, node, catchUp, around.clock(), around.wakeUp());
    MemberOptions options = transport.nodeOptions();
    SyncTimes syncs = new SyncTimes(around.clock());
    NodeSetup.apply(options, settings, syncs);
    var pace = new ElectionPace(node, options, syncs);
    ShardMember member = new ShardMember(settings, node, store, machine, pace, around.clock());
    NodeSetup.begin(node, options, founders, machine, machine::failure);
    return member;
  }

  /**
   * A real clock, because other members rely on how long this member waits, and the callback that wakes the group's thread.
   */
  record Surroundings(TimeSource clock, Runnable wakeUp) {}

  ReplicaStore store() {
    return store.current();
  }

  /**
   * Returns the proposer if this member leads. The leadership may not be confirmed yet.
   */
  @Nullable Proposer proposer() {
    return machine.proposer();
  }

  @Override
  public boolean leads() {
    return machine.proposer() != null;
  }

  @Override
  public @Nullable Throwable failure() {
    Throwable failed = machine.failure();
    // A leader with a failed disk rejects writes, and without a write JRaft would never notice the
    // failure.
    return failed != null ? failed : store.current().failure().orElse(null);
  }

  /**
   * Returns the reason why nothing can be added to this member's store, if its disk is full.
   */
  Optional<StorageException.Full> waitsForRoom() {
    return store.waitsForRoom();
  }

  Fitness fitness() {
    return fitness.now();
  }

  Voters voters() {
    return voters;
  }

  @Override
  public boolean hasEntries() {
    return node.getLastLogIndex() > 0;
  }

  @Override
  public long end() {
    return store.current().end();
  }

  @Override
  public MemberState.Keeps keeps() {
    return MemberState.Keeps.STORE;
  }

  @Override
  public void care(long lateMs) {
    Proposer leading = machine.proposer();
    if (leading != null) {
      leading.care();
      voters.removeFormer();
    } else {
      connections.keep();
    }
    if (node.getNodeState() != State.STATE_TRANSFERRING && machine.takeResignation()) {
      takeNewEpoch();
    }
    leaveTheLeadWithoutRoom();
    fitness.look(waitsForRoom().<StorageException>map(it -> it).or(store.current()::full));
    pace.adapt(lateMs, fitness().takesMessages());
    checkpoints.writeIfDue(machine.bytesApplied());
  }

  /**
   * Steps down if this member was elected while its disk is full. An elected member serves only once its store has all committed entries, so it would block the whole group. It cannot transfer the leadership, because JRaft has not started it.
   */
  private void leaveTheLeadWithoutRoom() {
    if (settings.list().stores().size() > 1
        && machine.proposer() == null
        && node.isLeader(false)
        && waitsForRoom().isPresent()) {
      log.info("{} elected this member, but its disk is full: it steps down so that another member" + " can lead", settings.group());
      long epoch = askForVote(0);
      long _ = askForVote(epoch + 1);
    }
  }

  /**
   * Ends a leadership that must not continue, even if no other member can take it over.
   */
  private void takeNewEpoch() {
    long epoch = machine.lastLed() + 1;
    if (node.isLeader(false)) {
      log.info("{} gives up its leadership: epoch {} begins", settings.group(), epoch);
      long _ = askForVote(epoch);
    }
  }

  /**
   * Sends the local node a vote request from a candidate with an empty log, which is denied. If the request's epoch is newer than the node's, the node becomes a follower. Returns the node's resulting epoch.
   */
  private long askForVote(long epoch) {
    String self = node.getNodeId().getPeerId().toString();
    return node instanceof RaftServerService service
            && service.handleRequestVoteRequest(
                    RequestVoteRequest.newBuilder()
                        .setGroupId(settings.group())
                        .setServerId(self)
                        .setPeerId(self)
                        .setTerm(epoch)
                        .setLastLogTerm(0)
                        .setLastLogIndex(0)
                        .setPreVote(false)
                        .build())
                instanceof RequestVoteResponse answer
        ? answer.getTerm()
        : 0;
  }

  /**
   * Transfers the leadership. If no member can take it, this member starts a new epoch.
   */
  void handOver(PeerId to) {
    Proposer leading = machine.proposer();
    if (leading != null) {
      leading.end(); // the new leader may start before this member notices
    }
    Status status = node.transferLeadershipTo(to);
    if (!status.isOk() && node.isLeader(false)) {
      log.info("the leadership of {} could not be transferred: {}", settings.group(), status.getErrorMsg());
      machine.resign();
    }
  }

  @Override
  public String describe() {
    return NodeSetup.describe(node)
        + "; "
        + machine.describe()
        + waitsForRoom().map(full -> "; waits for room: " + full.getMessage()).orElse("");
  }

  /**
   * Notifies the listener when this member's store has everything that was acknowledged before the call.
   */
  void onNewest(ReadIndexClosure listener) {
    node.readIndex(new byte[0], listener);
  }

  @Override
  public void close() {
    if (closing) {
      return;
    }
    closing = true;
    Proposer leading = machine.proposer();
    if (leading != null) {
      leading.end();
    }
    store.end();
    NodeSetup.end(node);
  }
}
