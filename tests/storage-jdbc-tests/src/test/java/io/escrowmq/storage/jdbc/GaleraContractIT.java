package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;

/**
 * The engine on three Galera nodes passes every suite of the contract kit. Each time that a store
 * is opened, it is on the next node.
 */
@Tag("mariadb")
class GaleraContractIT extends WholeContract {

  private static final AtomicInteger NODE = new AtomicInteger();

  @Override
  protected EngineUnderTest engine() {
    return DatabaseEngine.galera(
        store -> MariaDbServer.galeraUrlFor(store, NODE.getAndIncrement()));
  }
}
