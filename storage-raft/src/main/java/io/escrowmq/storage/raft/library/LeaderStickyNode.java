package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.alipay.sofa.jraft.rpc.RpcResponseClosure;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A node that votes to replace its leader only if it has not heard from the leader for an election
 * timeout. A {@link MajorityLease} relies on this rule. JRaft checks this for a pre-vote but not
 * for the actual vote request, although the leader may have been heard from in between.
 */
public class LeaderStickyNode extends NodeImpl {

  /**
   * Bound while this member starts an election at its leader's request, for a leadership transfer.
   */
  private static final ScopedValue<Boolean> LEADERSHIP_TRANSFER = ScopedValue.newInstance();

  /** Bound while this member confirms its leadership for a read. */
  private static final ScopedValue<Boolean> READ = ScopedValue.newInstance();

  /**
   * The number of a field in the vote request that is unknown to JRaft, and marks a leadership
   * transfer.
   */
  private static final int TRANSFER_FIELD = 9870;

  private final IsolationTracker isolationTracker;

  public LeaderStickyNode(String group, PeerId self, TimeSource clock) {
    super(group, self);
    this.isolationTracker = new IsolationTracker(clock);
  }

  /**
   * Returns how long there has been no leader although members can reach each other. Must be called
   * periodically.
   */
  public Duration leaderless() {
    if (getLeaderId() != null) {
      isolationTracker.onLeaderKnown();
    }
    return isolationTracker.leaderless(electionTimeout());
  }

  /**
   * Returns the request to send. A vote request during a leadership transfer gets an extra field,
   * which tells voters to grant it although they have just heard from the leader.
   */
  public static Object markIfTransfer(Object request) {
    return request instanceof RequestVoteRequest vote && LEADERSHIP_TRANSFER.isBound()
        ? withTransferMark(vote)
        : request;
  }

  public static RequestVoteRequest withTransferMark(RequestVoteRequest request) {
    UnknownFieldSet.Field yes = UnknownFieldSet.Field.newBuilder().addVarint(1).build();
    return request.toBuilder()
        .setUnknownFields(UnknownFieldSet.newBuilder().addField(TRANSFER_FIELD, yes).build())
        .build();
  }

  @Override
  public @Nullable Message handleTimeoutNowRequest(
      TimeoutNowRequest request, RpcRequestClosure done) {
    return ScopedValue.where(LEADERSHIP_TRANSFER, true)
        .call(() -> super.handleTimeoutNowRequest(request, done));
  }

  /** Whether a read waits for the heartbeat that the calling thread sends. */
  static boolean isConfirmingForRead() {
    return READ.isBound();
  }

  /** A request without entries is a routine renewal of the {@link MajorityLease}. */
  @Override
  public void handleReadIndexRequest(
      ReadIndexRequest request, RpcResponseClosure<ReadIndexResponse> done) {
    if (request.getEntriesCount() == 0) {
      super.handleReadIndexRequest(request, done);
    } else {
      ScopedValue.where(READ, true).run(() -> super.handleReadIndexRequest(request, done));
    }
  }

  @Override
  public Message handleAppendEntriesRequest(
      AppendEntriesRequest request, RpcRequestClosure answer) {
    if (MemberOptions.refuses(getOptions(), request.getServerId())) {
      return refusal(AppendEntriesResponse.getDefaultInstance());
    }
    isolationTracker.onContact(electionTimeout());
    return super.handleAppendEntriesRequest(request, answer);
  }

  @Override
  public Message handlePreVoteRequest(RequestVoteRequest request) {
    if (MemberOptions.refuses(getOptions(), request.getServerId())) {
      return refusal(RequestVoteResponse.getDefaultInstance());
    }
    isolationTracker.onContact(electionTimeout());
    isolationTracker.onVoteRequest(request.getServerId());
    return getLeaderId() == null && hasJustReconnected()
        ? RequestVoteResponse.newBuilder().setTerm(request.getTerm() - 1).setGranted(false).build()
        : super.handlePreVoteRequest(asFromKnownVoter(request));
  }

  /**
   * JRaft denies the pre-vote of a candidate that is not in this member's configuration. A member
   * that was down during a move could then never elect the new voter, although the two may be the
   * only majority. The candidate's log still decides, so a former voter cannot win.
   */
  private RequestVoteRequest asFromKnownVoter(RequestVoteRequest request) {
    Configuration known = getCurrentConf();
    return known == null
            || known.isEmpty()
            || known.contains(PeerId.parsePeer(request.getServerId()))
        ? request
        : request.toBuilder().setServerId(known.getPeers().getFirst().toString()).build();
  }

  /** Returns the response to a member that must not lead, because of its release or its cluster. */
  private static Message refusal(Message type) {
    return RpcFactoryHelper.responseFactory()
        .newResponse(
            type,
            RaftError.EPERM,
            "this member is refused: update it to the version of the other members");
  }

  private boolean hasJustReconnected() {
    return isolationTracker.isInGracePeriod(electionTimeout(), getCurrentConf().size() - 1);
  }

  private Duration electionTimeout() {
    return Duration.ofMillis(getOptions().getElectionTimeoutMs());
  }

  /**
   * Ignores the response if this member has found a leader since it sent the pre-vote request, or
   * has just reconnected.
   */
  @Override
  public void handlePreVoteResponse(PeerId peer, long epoch, RequestVoteResponse answer) {
    isolationTracker.onContact(electionTimeout());
    if (getLeaderId() == null && !hasJustReconnected()) {
      super.handlePreVoteResponse(peer, epoch, answer);
    }
  }

  @Override
  public Message handleRequestVoteRequest(RequestVoteRequest request) {
    if (MemberOptions.refuses(getOptions(), request.getServerId())) {
      return refusal(RequestVoteResponse.getDefaultInstance());
    }
    PeerId leader = getLeaderId();
    boolean follows = leader != null && !leader.equals(getNodeId().getPeerId());
    if (follows && !request.getUnknownFields().hasField(TRANSFER_FIELD)) {
      // Find out whether the leader was heard from recently, which JRaft does not expose. Simulate
      // a pre-vote request with the newest possible log: JRaft denies that request only if it has
      // recently heard from the leader.
      Message answer =
          handlePreVoteRequest(
              request.toBuilder()
                  .setPreVote(true)
                  .setLastLogTerm(Long.MAX_VALUE)
                  .setLastLogIndex(Long.MAX_VALUE)
                  .build());
      if (answer instanceof RequestVoteResponse vote && !vote.getGranted()) {
        return answer;
      }
    }
    return super.handleRequestVoteRequest(request);
  }
}
