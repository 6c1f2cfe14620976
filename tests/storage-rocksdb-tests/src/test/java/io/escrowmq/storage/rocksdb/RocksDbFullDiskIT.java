package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.FullDiskContract;
import org.junit.jupiter.api.Tag;

/** The engine on disks that run full. */
@Tag("campaign")
class RocksDbFullDiskIT extends FullDiskContract {

  @Override
  protected EngineUnderTest engine() {
    return new RocksDbEngine();
  }
}
