package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.PowerCutContract;

/** The power is cut while the only member of a group works. */
class SoleMemberPowerCutIT extends PowerCutContract {

  @Override
  protected EngineUnderTest engine() {
    return new GroupEngine(new SoleMemberProvider());
  }
}
