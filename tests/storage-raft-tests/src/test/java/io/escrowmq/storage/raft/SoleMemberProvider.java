package io.escrowmq.storage.raft;

/** A group of one. */
public final class SoleMemberProvider extends GroupProvider {

  /** Called by the contract kit through {@code ServiceLoader}. */
  public SoleMemberProvider() {
    super(1);
  }
}
