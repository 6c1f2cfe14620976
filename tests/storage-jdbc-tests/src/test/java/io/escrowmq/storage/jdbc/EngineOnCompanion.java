package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;

/**
 * The engine on a database that a {@code Companion} of the contract kit starts, and whose URL it
 * provides.
 */
record EngineOnCompanion() implements EngineUnderTest {
  @Override
  public boolean seesTimePass() {
    return true;
  }

  @Override
  public StorageProvider provider() {
    return new JdbcStorageProvider();
  }
}
