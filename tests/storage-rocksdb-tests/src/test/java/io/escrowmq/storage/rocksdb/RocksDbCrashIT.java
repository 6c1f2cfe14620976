package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.CrashContract;

/** The RocksDB engine passes the suite of the contract kit that kills a child JVM. */
class RocksDbCrashIT extends CrashContract {

  @Override
  protected EngineUnderTest engine() {
    return new RocksDbEngine();
  }
}
