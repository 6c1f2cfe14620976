package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.contract.SharedStoreContract;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests several servers on one relational database. */
abstract class JdbcSharedStoreContract extends SharedStoreContract {

  /** The options of a server's database; on a cluster each server has another node. */
  abstract Map<String, String> databaseOptions(int server);

  /** Makes the tables for two shards as an administrator does. */
  abstract void runScript();

  @Override
  protected final StorageProvider provider() {
    return new JdbcStorageProvider();
  }

  @Override
  protected final Map<String, String> options(int server) {
    Map<String, String> options = new HashMap<>(databaseOptions(server));
    options.put("own-timeout-ms", "500");
    return options;
  }

  @Test
  void anAdministratorsScriptIsAllThatServersNeed() {
    assertThatThrownBy(() -> share(Map.of("schema", "validate")))
        .isInstanceOfSatisfying(
            StorageException.Unavailable.class,
            e -> assertThat(e.remedy()).contains("./mq storage ddl"));

    runScript();
    try (SharedStore store = share(Map.of("schema", "validate"));
        Storage storage = store.open(store.leases().acquire(1, "a", LONG).orElseThrow())) {
      assertThat(append(storage, "m0").join().outcome(0).queueOffset()).isZero();
    }
  }
}
