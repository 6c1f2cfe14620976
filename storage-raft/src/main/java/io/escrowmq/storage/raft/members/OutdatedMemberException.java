package io.escrowmq.storage.raft.members;

import io.escrowmq.spi.storage.StoreMembers.Warning;
import java.io.IOException;

/** A heartbeat came from a release before 1.2.0, beside which this release does not run. */
public final class OutdatedMemberException extends IOException {

  private static final long serialVersionUID = 1;

  private final String member;

  OutdatedMemberException(String member) {
    super(refusal(member).text() + ". " + refusal(member).remedy());
    this.member = member;
  }

  /** Returns the address of the heartbeat's sender. */
  public String member() {
    return member;
  }

  /** Returns the cause and the remedy for an outdated member. */
  public static Warning refusal(String member) {
    return new Warning(
        "member " + member + " runs a release before 1.2.0, and cannot run beside this release",
        "Stop all servers for this upgrade, and start them with the same release.");
  }
}
