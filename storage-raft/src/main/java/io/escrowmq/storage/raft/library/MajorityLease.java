package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosureAdapter;
import com.google.protobuf.ByteString;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A leader lease: the time until which no other member can lead, by this member's clock. Other
 * members vote for a new leader only if they have not heard from this member for an election
 * timeout ({@link LeaderStickyNode}), and a restarted member waits that long before it votes. A
 * majority's response is therefore valid for that long from the time of the request. Thread-safe.
 */
public final class MajorityLease {

  /**
   * The fraction of the election timeout that is trusted, which allows for clock drift between
   * machines.
   */
  private static final double TRUSTED_FRACTION = 0.9;

  /** The number of renewals per lease duration. Each renewal is a message to every member. */
  private static final int RENEWALS_PER_LEASE = 4;

  private static final long NEVER = Long.MIN_VALUE;

  private final Node node;
  private final TimeSource clock;
  private final long trustedNanos;
  private final long origin;

  /**
   * The end of the lease in nanoseconds after {@link #origin}, or {@link #NEVER} before the first
   * response.
   */
  private final AtomicLong until = new AtomicLong(NEVER);

  /** The time of the last renewal request, in nanoseconds after {@link #origin}. */
  private volatile long lastRequestNanos = NEVER;

  private volatile boolean revoked;

  public MajorityLease(Node node, TimeSource clock, Duration electionTimeout) {
    this.node = node;
    this.clock = clock;
    this.trustedNanos = (long) (electionTimeout.toNanos() * TRUSTED_FRACTION);
    this.origin = clock.nanos();
  }

  /**
   * Whether the lease is still valid, so that no other member can have been elected. Also checks
   * that the node still leads, because the target of a leadership transfer does not wait for the
   * lease to expire.
   */
  public boolean isCurrent() {
    return !revoked && clock.nanos() - origin < until.get() && node.isLeader(false);
  }

  /**
   * Requests a renewal from the other members, unless one was just requested. Returns immediately.
   * The renewal may join a {@link HeartbeatChannel batch} only while over half of the lease is
   * left.
   */
  public void extend() {
    long requestedNanos = clock.nanos() - origin;
    boolean due =
        lastRequestNanos == NEVER
            || requestedNanos - lastRequestNanos >= trustedNanos / RENEWALS_PER_LEASE;
    if (revoked || !due || !(node instanceof RaftServerService service)) {
      return;
    }
    lastRequestNanos = requestedNanos;
    String self = node.getNodeId().getPeerId().toString();
    ReadIndexRequest.Builder request =
        ReadIndexRequest.newBuilder()
            .setGroupId(node.getGroupId())
            .setServerId(self)
            .setPeerId(self);
    if (until.get() < requestedNanos + trustedNanos / 2) {
      request.addEntries(ByteString.EMPTY); // like a read, it does not wait for other heartbeats
    }
    service.handleReadIndexRequest(request.build(), new RenewalCallback(requestedNanos));
  }

  /** Ends the lease permanently, before this member transfers its leadership or stops. */
  public void revoke() {
    revoked = true;
  }

  private final class RenewalCallback extends RpcResponseClosureAdapter<ReadIndexResponse> {

    private final long requestedNanos;

    RenewalCallback(long requestedNanos) {
      this.requestedNanos = requestedNanos;
    }

    /**
     * Extends the lease only if this node still leads. A follower forwards the request, so the
     * response could come from another leader.
     */
    @Override
    public void run(Status status) {
      if (status.isOk() && getResponse().getSuccess() && node.isLeader(false)) {
        until.accumulateAndGet(requestedNanos + trustedNanos, Math::max);
      }
    }
  }
}
