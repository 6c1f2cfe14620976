package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.StorageSettings;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Verifies the settings with which commands open a store. */
class OfflineStoreTest {

  private static final String DEADLINE = "write-deadline-ms";

  @Test
  void onlyADefaultWriteDeadlineIsExtended() {
    assertThat(options("jdbc", Map.of())).containsEntry(DEADLINE, "120000");
    assertThat(options("jdbc", Map.of(DEADLINE, "500"))).containsEntry(DEADLINE, "500");
    assertThat(options("commitlog", Map.of())).doesNotContainKey(DEADLINE);
  }

  private static Map<String, String> options(String engine, Map<String, String> given) {
    return OfflineStore.offlineSettings(
            NodeBootstrap.engine(engine), StorageSettings.defaults(Path.of("")).withOptions(given))
        .options();
  }
}
