package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import org.junit.jupiter.api.Tag;

/**
 * The plain dialect passes every suite of the contract kit: on PostgreSQL, serializable, without
 * advisory locks.
 */
@Tag("campaign")
class PlainContractIT extends WholeContract {

  @Override
  protected EngineUnderTest engine() {
    return DatabaseEngine.plain();
  }
}
