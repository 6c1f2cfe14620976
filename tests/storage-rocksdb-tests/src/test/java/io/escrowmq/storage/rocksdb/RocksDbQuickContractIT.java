package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.AtomicityContract;
import io.escrowmq.spi.storage.testkit.contract.CrashContract;
import io.escrowmq.spi.storage.testkit.contract.EngineSuites;
import io.escrowmq.spi.storage.testkit.contract.HoldContract;
import org.junit.jupiter.api.Nested;

/** The suites that CI runs on RocksDB. {@link RocksDbContractIT} runs all in campaigns. */
class RocksDbQuickContractIT extends EngineSuites {

  @Override
  protected EngineUnderTest engine() {
    return new RocksDbEngine();
  }

  @Nested
  class Atomicity extends AtomicityContract {}

  @Nested
  class Crash extends CrashContract {}

  @Nested
  class Hold extends HoldContract {}
}
