package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.FullDiskContract;

/** The engine on disks that run full. */
class RocksDbFullDiskIT extends FullDiskContract {

  @Override
  protected EngineUnderTest engine() {
    return new RocksDbEngine();
  }
}
