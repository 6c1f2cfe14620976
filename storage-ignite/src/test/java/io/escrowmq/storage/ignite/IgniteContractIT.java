package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import org.junit.jupiter.api.Tag;

/** The engine passes every suite of the contract kit. */
@Tag("ignite")
class IgniteContractIT extends WholeContract {

  @Override
  protected EngineUnderTest engine() {
    return new SharedNode();
  }
}
