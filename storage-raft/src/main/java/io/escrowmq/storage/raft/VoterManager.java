package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.members.MemberCall;
import io.escrowmq.storage.raft.placement.ReplicaMove;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import io.escrowmq.storage.raft.placement.VoterPlanner;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the voters of a shard's Raft group. The leader keeps them in line with the shard map: it
 * adds a wanted member that is ready to replicate and asks to join, and removes voters that are no
 * longer wanted. Thread-safe.
 */
final class VoterManager {

  private static final Logger log = LoggerFactory.getLogger(VoterManager.class);
  private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration RETRY_BACKOFF = Duration.ofSeconds(2);

  private final GroupSettings settings;
  private final Node node;
  private final TimeSource clock;

  /** Whether a configuration change is in progress. JRaft allows only one at a time. */
  private final AtomicBoolean changing = new AtomicBoolean();

  private volatile long failedNanos;

  /** The voter whose removal has begun and has not been committed. */
  private volatile Optional<PeerId> leaving = Optional.empty();

  /** The change by which the map's new voter is being added. */
  private volatile Optional<Addition> addition = Optional.empty();

  private record Addition(PeerId voter, boolean replacesVoter) {}

  /** The leader's response to a {@link MemberCall.Join} request. */
  enum JoinResponse {
    /** The caller is not a voter. It may ask to become one when it has the log. */
    NO_VOTE(0),
    /** The caller is a voter, or a standby that receives the log. */
    VOTER(1),
    /** The caller is not on the member list: not yet, or not any more. */
    NO_MEMBER(2);

    private final byte code;

    JoinResponse(int code) {
      this.code = (byte) code;
    }

    byte[] encode() {
      return new byte[] {code};
    }

    static JoinResponse decode(byte[] bytes) throws IOException {
      for (JoinResponse answer : values()) {
        if (bytes.length > 0 && bytes[0] == answer.code) {
          return answer;
        }
      }
      throw new IOException("the leader sent an unknown response");
    }
  }

  VoterManager(GroupSettings settings, Node node, TimeSource clock) {
    this.settings = settings;
    this.node = node;
    this.clock = clock;
    this.failedNanos = clock.nanos() - RETRY_BACKOFF.toNanos();
  }

  /**
   * Returns the voters as the leader knows them, or an empty list if another member leads. JRaft
   * stops listing a voter when its removal begins, but needs its vote to commit the removal.
   */
  List<PeerId> current() {
    try {
      return Stream.concat(node.listPeers().stream(), leaving.stream()).distinct().toList();
    } catch (IllegalStateException e) {
      return List.of(); // this member has just lost the leadership
    }
  }

  /**
   * Handles a join request: removes the caller's vote if the caller has lost its data, and
   * otherwise starts adding the caller. Throws if that is not possible now.
   */
  JoinResponse admit(MemberCall.Join call) throws IOException {
    PeerId peer = new PeerId();
    List<PeerId> voters = current();
    if (voters.isEmpty() || !peer.parse(call.peer())) {
      throw new IOException("this member is not the leader of " + settings.group());
    }
    // An empty server must get the map first, because with a replica it would refuse an unknown id.
    if (settings
        .list()
        .current()
        .recordedMap()
        .filter(it -> it.clusterId() != call.clusterId())
        .isPresent()) {
      throw new IOException(call.peer() + " lacks the shard map of this cluster");
    }
    return settings.list().isStandby(peer.getEndpoint())
        ? admitStandby(peer, call)
        : admitVoter(peer, call, voters.contains(peer));
  }

  private JoinResponse admitStandby(PeerId peer, MemberCall.Join call) throws IOException {
    // A standby that has lost its disk is removed first, which resets the leader's view of its log.
    if (call.empty()) {
      await(done -> node.removeLearners(List.of(peer), done));
    } else {
      await(done -> node.addLearners(List.of(peer), done));
    }
    return call.empty() ? JoinResponse.NO_VOTE : JoinResponse.VOTER;
  }

  private List<PeerId> learners() {
    try {
      return node.listLearners();
    } catch (IllegalStateException e) {
      return List.of(); // this member has just lost the leadership
    }
  }

  private JoinResponse admitVoter(PeerId peer, MemberCall.Join call, boolean present)
      throws IOException {
    if (present && !call.empty()) {
      return JoinResponse.VOTER;
    }

    boolean listed = settings.list().includes(peer.getEndpoint());
    if (present) {
      await(done -> node.removePeer(peer, done));
    } else if (call.empty() || !listed) {
      requireCommitted(); // the caller may still be an old voter of a pending change
    } else if (!isBackingOff() && withVoter(peer).isPresent()) {
      change("give " + peer + " a vote", done -> checkpointAndAdd(peer, done));
    }
    return listed ? JoinResponse.NO_VOTE : JoinResponse.NO_MEMBER;
  }

  /**
   * JRaft sends a new voter all entries since the last checkpoint, without a limit on the rate,
   * although a move's target has already copied their data. A new checkpoint leaves few entries.
   */
  private void checkpointAndAdd(PeerId peer, Closure done) {
    if (moveOf(peer).isEmpty()) {
      add(peer, done);
      return;
    }
    node.snapshot(status -> {
      if (status.getRaftError() == RaftError.EBUSY) {
        done.run(status);
      } else {
        add(peer, done);
      }
    });
  }

  private void add(PeerId peer, Closure done) {
    List<PeerId> next = withVoter(peer).orElse(List.of());
    if (next.isEmpty()) {
      done.run(new Status(RaftError.EPERM, "the map or the leader has changed"));
      return;
    }
    addition = Optional.of(new Addition(peer, next.size() == current().size()));
    node.changePeers(new Configuration(next, learners()), loggingMove(peer, done));
  }

  private Optional<List<PeerId>> withVoter(PeerId peer) {
    return planner()
        .flatMap(planner -> planner.withVoter(name(peer)))
        .map(voters -> voters.stream().map(PeerId::parsePeer).toList());
  }

  /** Returns empty if the map lacks the shard, or another member leads. */
  private Optional<VoterPlanner> planner() {
    List<String> voters = current().stream().map(VoterManager::name).toList();
    String self = name(node.getNodeId().getPeerId());
    return settings
        .placement()
        .filter(_ -> !voters.isEmpty())
        .map(placement -> new VoterPlanner(placement, voters, self));
  }

  private Optional<ReplicaMove> moveOf(PeerId peer) {
    return settings
        .placement()
        .filter(placement -> placement.stage() == ShardPlacement.Stage.SWITCHING)
        .flatMap(ShardPlacement::running)
        .filter(move -> move.involves(name(peer)));
  }

  /** Logs the start and the end of a change if that change belongs to a move. */
  private Closure loggingMove(PeerId peer, Closure done) {
    Optional<String> move = moveOf(peer).map(it -> it.describe(settings.shard()));
    move.ifPresent(name -> log.info("{}: changing the voters", name));
    return status -> {
      move.filter(_ -> status.isOk()).ifPresent(name -> log.info("{}: voters changed", name));
      done.run(status);
    };
  }

  private static String name(PeerId peer) {
    return peer.getEndpoint().toString();
  }

  /** Whether a change that replaces one voter by another is in the log, but not yet committed. */
  boolean isExchangingVoters() {
    return addition.filter(it -> it.replacesVoter() && current().contains(it.voter())).isPresent();
  }

  /**
   * Whether the group waits for a member to catch up that the map no longer wants. JRaft waits for
   * as long as that member responds, and refuses all other changes meanwhile.
   */
  boolean awaitsUnwantedVoter() {
    return addition
        .map(Addition::voter)
        .filter(voter -> !current().contains(voter))
        .flatMap(voter -> settings.placement().filter(it -> !it.voters().contains(name(voter))))
        .isPresent();
  }

  /** Whether the given voters are the committed voters, and no change is pending. Blocks. */
  boolean areCommitted(List<PeerId> voters) {
    try {
      if (changing.get()) {
        return false;
      }
      requireCommitted();
      return current().equals(voters);
    } catch (IOException e) {
      log.debug("a configuration change is pending, or this member no longer leads", e);
      return false;
    }
  }

  /**
   * Throws while any configuration change is uncommitted, including that of an earlier leader.
   * JRaft does not expose that state, so this method probes with a change that has no effect, which
   * JRaft rejects while another is pending.
   */
  private void requireCommitted() throws IOException {
    await(done -> node.removeLearners(List.of(node.getNodeId().getPeerId()), done));
  }

  /**
   * Starts removing a voter or standby that is no longer wanted. The change completes
   * asynchronously.
   */
  void removeFormer() {
    if (settings.list().current().version() == 0 || isBackingOff()) {
      return;
    }
    List<PeerId> unlisted =
        learners().stream().filter(peer -> !settings.list().isStandby(peer.getEndpoint())).toList();
    if (!unlisted.isEmpty()) {
      change("stop replicating to " + unlisted, done -> node.removeLearners(unlisted, done));
    }
    planner()
        .flatMap(VoterPlanner::surplusVoter)
        .map(PeerId::parsePeer)
        .filter(this::canCommitRemoval)
        .ifPresent(peer -> change("remove the vote of " + peer, done -> removeVote(peer, done)));
  }

  private boolean isBackingOff() {
    return clock.nanos() - failedNanos < RETRY_BACKOFF.toNanos();
  }

  private void removeVote(PeerId peer, Closure done) {
    leaving = Optional.of(peer);
    node.removePeer(peer, loggingMove(peer, done));
  }

  /**
   * Whether the remaining voters can commit the removal. An uncommitted configuration change would
   * block all later writes.
   */
  private boolean canCommitRemoval(PeerId former) {
    try {
      int staying = node.listPeers().size() - 1;
      long alive = node.listAlivePeers().stream().filter(peer -> !peer.equals(former)).count();
      return alive > staying / 2;
    } catch (IllegalStateException e) {
      return false; // this member has just lost the leadership
    }
  }

  private void change(String description, Consumer<Closure> change) {
    if (!changing.compareAndSet(false, true)) {
      return;
    }
    log.info("{} will {}", settings.group(), description);
    try {
      change.accept(status -> changed(description, status.isOk() ? "" : status.getErrorMsg()));
    } catch (IllegalArgumentException e) {
      changed(description, String.valueOf(e.getMessage())); // already in effect
    }
  }

  private void changed(String description, String failure) {
    if (!failure.isEmpty()) {
      failedNanos = clock.nanos();
      log.info("{} could not {} yet: {}", settings.group(), description, failure);
    }
    leaving = Optional.empty();
    addition = Optional.empty();
    changing.set(false);
  }

  /** Starts a configuration change, and waits until the group has committed it. */
  private static void await(Consumer<Closure> change) throws IOException {
    CompletableFuture<Void> committed = new CompletableFuture<>();
    change.accept(status -> {
      if (status.isOk()) {
        committed.complete(null);
      } else {
        committed.completeExceptionally(new IOException(status.toString()));
      }
    });
    try {
      var _ = committed.get(CHANGE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(
          "the group did not commit the configuration change: " + e.getMessage(), e);
    }
  }
}
