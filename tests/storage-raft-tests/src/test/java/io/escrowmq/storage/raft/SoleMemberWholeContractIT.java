package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import org.junit.jupiter.api.Tag;

/** A group of one passes every suite of the contract kit. */
@Tag("campaign")
class SoleMemberWholeContractIT extends WholeContract {

  @Override
  protected EngineUnderTest engine() {
    return new GroupEngine(new SoleMemberProvider());
  }
}
