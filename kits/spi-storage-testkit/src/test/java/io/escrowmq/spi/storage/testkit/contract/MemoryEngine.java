package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.InMemoryStorageProvider;

/** The reference engine as the kit sees it. */
record MemoryEngine() implements EngineUnderTest {

  @Override
  public StorageProvider provider() {
    return new InMemoryStorageProvider();
  }

  @Override
  public boolean persistent() {
    return false;
  }
}
