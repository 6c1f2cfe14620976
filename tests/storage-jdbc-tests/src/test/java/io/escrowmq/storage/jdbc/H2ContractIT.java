package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import org.junit.jupiter.api.Tag;

/** The engine on H2 passes every suite of the contract kit. */
@Tag("campaign")
class H2ContractIT extends WholeContract {

  @Override
  protected EngineUnderTest engine() {
    return new H2Engine();
  }
}
