package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.nio.file.Path;
import java.util.Map;

/** The JDBC engine on an H2 file, for the contract kit. */
record H2Engine() implements EngineUnderTest {

  @Override
  public boolean seesTimePass() {
    return true;
  }

  @Override
  public StorageProvider provider() {
    return new JdbcStorageProvider();
  }

  @Override
  public Map<String, String> options(Path directory) {
    return Map.of(
        "url",
        "jdbc:h2:file:" + directory.toAbsolutePath().resolve("database"),
        "retention-interval-ms",
        "0");
  }
}
