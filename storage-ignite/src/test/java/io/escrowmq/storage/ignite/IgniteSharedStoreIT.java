package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.contract.SharedStoreContract;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Several servers on one Ignite cluster. */
@Tag("ignite")
class IgniteSharedStoreIT extends SharedStoreContract {

  @Override
  protected StorageProvider provider() {
    return new IgniteStorageProvider();
  }

  @Override
  protected Map<String, String> options(int server) {
    return new SharedNode().options(directory);
  }
}
