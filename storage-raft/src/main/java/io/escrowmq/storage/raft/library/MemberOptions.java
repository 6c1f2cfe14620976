package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.option.NodeOptions;
import java.util.Optional;

/** JRaft's node options, with the credentials for connections to other members. */
public final class MemberOptions extends NodeOptions {

  private final Optional<MemberAuthentication> authentication;

  public MemberOptions(Optional<MemberAuthentication> authentication) {
    this.authentication = authentication;
  }

  /**
   * Returns how long a leader keeps its role without a majority. This is somewhat longer than the
   * election timeout, because the other members may only be late. Its {@link MajorityLease}
   * prevents the leader from serving in the meantime.
   */
  @Override
  public int getLeaderLeaseTimeoutMs() {
    return getElectionTimeoutMs() * 3 / 2;
  }

  public Optional<MemberAuthentication> authentication() {
    return authentication;
  }
}
