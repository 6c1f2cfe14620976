package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import org.junit.jupiter.api.Tag;

/** The engine on PostgreSQL passes every suite of the contract kit. */
@Tag("campaign")
class PostgresContractIT extends WholeContract {

  @Override
  protected EngineUnderTest engine() {
    return DatabaseEngine.preparedPostgres();
  }
}
