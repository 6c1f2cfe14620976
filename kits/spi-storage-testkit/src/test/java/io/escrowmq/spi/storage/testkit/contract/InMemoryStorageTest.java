package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;

/** The reference engine passes every suite. */
class InMemoryStorageTest extends WholeContract {

  @Override
  protected EngineUnderTest engine() {
    return new MemoryEngine();
  }
}
