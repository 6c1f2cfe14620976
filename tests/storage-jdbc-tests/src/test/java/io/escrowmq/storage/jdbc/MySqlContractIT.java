package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import org.junit.jupiter.api.Tag;

/** The engine on MySQL passes every suite of the contract kit. */
@Tag("mysql")
class MySqlContractIT extends WholeContract {

  @Override
  protected EngineUnderTest engine() {
    return DatabaseEngine.mySql();
  }
}
