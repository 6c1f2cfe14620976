package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The commitlog with direct I/O and the smallest cache. */
public record DirectIoEngine() implements EngineUnderTest {

  private static final CommitLogEngine COMMIT_LOG = new CommitLogEngine();

  @Override
  public Map<String, String> options(Path directory) {
    Map<String, String> options = new HashMap<>(COMMIT_LOG.options(directory));
    options.put("direct-io", "true");
    options.put("direct-io-cache-bytes", Integer.toString(1 << 20));
    return options;
  }

  @Override
  public StorageProvider provider() {
    return COMMIT_LOG.provider();
  }

  @Override
  public boolean seesTimePass() {
    return COMMIT_LOG.seesTimePass();
  }

  @Override
  public boolean writesThroughDisk() {
    return COMMIT_LOG.writesThroughDisk();
  }

  @Override
  public boolean watchesDisk() {
    return COMMIT_LOG.watchesDisk();
  }

  @Override
  public long retentionSlackBytes() {
    return COMMIT_LOG.retentionSlackBytes();
  }

  @Override
  public List<Path> logFiles(Path directory) {
    return COMMIT_LOG.logFiles(directory);
  }
}
