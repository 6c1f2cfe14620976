package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import org.junit.jupiter.api.Tag;

/** RocksDB passes every suite of the contract kit. */
@Tag("campaign")
class RocksDbContractIT extends WholeContract {

  @Override
  protected EngineUnderTest engine() {
    return new RocksDbEngine();
  }
}
