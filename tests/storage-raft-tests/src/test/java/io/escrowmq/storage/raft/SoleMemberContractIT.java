package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;

/** A group of one passes the quick suites of the contract kit. */
class SoleMemberContractIT extends QuickContract {

  @Override
  protected EngineUnderTest engine() {
    return new GroupEngine(new SoleMemberProvider());
  }
}
