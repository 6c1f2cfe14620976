package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import org.junit.jupiter.api.Tag;

/** The commitlog passes every suite of the contract kit with direct I/O. */
@Tag("campaign")
class DirectIoContractIT extends WholeContract {

  @Override
  protected EngineUnderTest engine() {
    return new DirectIoEngine();
  }
}
