package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.TestStore.append;
import static io.escrowmq.storage.ignite.TestStore.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.dev.ignite.DevIgnite;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A zone whose filter matches one node still declares three replicas, but commits with one. */
@Tag("ignite")
class ZoneFilterIT {

  private static final String SHORTAGE = "runs on 1 of Ignite's nodes, too few for 3 replicas";

  @Test
  void writesAreRefusedWhileTheZoneHasTooFewNodes(@TempDir Path directory) {
    try (DevIgnite ignite = DevIgnite.start(3)) {
      TestStore store =
          new TestStore(
                  StorageSettings.defaults(directory).withOptions(ignite.engineOptions("filter")))
              .with("partitions", "1")
              .with("write-deadline-ms", "60000");
      try (Storage storage = store.open();
          IgniteConnection admin = new IgniteConnection(store.options())) {
        append(storage, "m0").join();

        admin.executeScript("alter zone escrowmq set (nodes filter '$[?(@.node == \"node-0\")]')");
        TestStore.awaitHealth(storage, health -> health.reason().contains(SHORTAGE));
        assertThatThrownBy(() -> append(storage, "refused").join()).hasMessageContaining(SHORTAGE);

        admin.executeScript("alter zone escrowmq set (nodes filter '$..*')");
        TestStore.awaitHealth(storage, StorageHealth.UP::equals);
        append(storage, "m1").join();
        assertThat(texts(storage)).containsExactly("m0", "m1");
      }
    }
  }
}
