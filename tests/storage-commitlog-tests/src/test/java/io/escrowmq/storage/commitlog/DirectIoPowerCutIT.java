package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.PowerCutContract;

/** The power is cut while the commitlog is written with direct I/O. */
class DirectIoPowerCutIT extends PowerCutContract {

  @Override
  protected EngineUnderTest engine() {
    return new DirectIoEngine();
  }
}
