package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Adapts the journal engine, with or without a deliberate defect, to the contract kit. */
record JournalEngine(JournalDefect defect) implements EngineUnderTest {

  @Override
  public StorageProvider provider() {
    return new JournalStorageProvider();
  }

  @Override
  public Map<String, String> options(Path directory) {
    return Map.of("defect", defect.name());
  }

  @Override
  public List<Path> logFiles(Path directory) {
    return List.of(directory.resolve("journal"));
  }

  @Override
  public boolean snapshots() {
    return false;
  }

  @Override
  public boolean writesThroughDisk() {
    return true;
  }
}
