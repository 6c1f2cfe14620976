package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.PowerCutContract;

/** The power is cut while RocksDB works. */
class RocksDbPowerCutIT extends PowerCutContract {

  @Override
  protected EngineUnderTest engine() {
    return new RocksDbEngine();
  }
}
