package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.entity.PeerId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.members.MemberCall;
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
 * Manages the voters of a shard's Raft group. The leader keeps them in line with the {@code
 * MemberList}: it adds a listed member that has a copy of the log and asks to join, and removes
 * voters that are no longer listed. Thread-safe.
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
    if (call.empty() && present) {
      await(done -> node.removePeer(peer, done));
    } else if (present) {
      return JoinResponse.VOTER;
    }
    if (!settings.list().includes(peer.getEndpoint())) {
      if (!call.empty()) {
        requireRemovalCommitted(peer);
      }
      return JoinResponse.NO_MEMBER;
    }
    if (!call.empty()) {
      change("give " + peer + " a vote", done -> node.addPeer(peer, done));
    }
    return JoinResponse.NO_VOTE;
  }

  /**
   * Throws while any configuration change is uncommitted, including that of an earlier leader.
   * JRaft does not expose that state, so this method probes with a change that has no effect, which
   * JRaft rejects while another is pending.
   */
  private void requireRemovalCommitted(PeerId former) throws IOException {
    await(done -> node.removeLearners(List.of(former), done));
  }

  /**
   * Starts removing a voter or standby that is no longer listed. The change completes
   * asynchronously.
   */
  void removeFormer() {
    if (settings.list().current().version() == 0
        || clock.nanos() - failedNanos < RETRY_BACKOFF.toNanos()) {
      return;
    }
    List<PeerId> unlisted =
        learners().stream().filter(peer -> !settings.list().isStandby(peer.getEndpoint())).toList();
    if (!unlisted.isEmpty()) {
      change("stop replicating to " + unlisted, done -> node.removeLearners(unlisted, done));
    }
    current().stream()
        .filter(peer -> !settings.list().includes(peer.getEndpoint()))
        .filter(peer ->
            !peer.equals(node.getNodeId().getPeerId())) // the leader transfers its leadership first
        .filter(this::canCommitRemoval)
        .findFirst()
        .ifPresent(peer -> change("remove the vote of " + peer, done -> removeVote(peer, done)));
  }

  private void removeVote(PeerId peer, Closure done) {
    leaving = Optional.of(peer);
    node.removePeer(peer, done);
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
