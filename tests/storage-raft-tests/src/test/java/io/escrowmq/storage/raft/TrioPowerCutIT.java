package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.PowerCutContract;

/** All members of a group of three lose their power at the same moment. */
class TrioPowerCutIT extends PowerCutContract {

  @Override
  protected EngineUnderTest engine() {
    return new GroupEngine(new TrioProvider());
  }
}
