package io.escrowmq.archive;

import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.spi.storage.testkit.contract.ReadContract;
import java.util.Optional;

/** The contract kit's reads, on a store whose messages leave the engine before each access. */
final class ArchivedReadContractTest extends ReadContract
    implements EngineUnderTest, StorageProvider {

  @Override
  protected EngineUnderTest engine() {
    return this;
  }

  @Override
  public StorageProvider provider() {
    return this;
  }

  @Override
  public boolean persistent() {
    return false;
  }

  @Override
  public String id() {
    return "archived";
  }

  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    ArchivedStorage archived =
        ArchivedStores.withoutLocalMessages(
            context, ArchiveFixture.options(new FaultyBucket(), ObjectLock.Mode.OFF, "*"));
    return new ForwardingStorage(archived) {
      @Override
      public synchronized MessageLog log() {
        ArchivedStores.drain(archived);
        MessageLog log = archived.log();
        // A position is found only in a block that a consumer has read.
        log.queues(Optional.empty(), 10)
            .forEach(queue -> log.read(queue, 0, new ReadLimits(1, 1)).close());
        return log;
      }
    };
  }
}
