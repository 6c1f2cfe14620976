package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.FullDiskContract;
import org.junit.jupiter.api.Tag;

/** The commitlog on disks that run full. */
@Tag("campaign")
class CommitLogFullDiskIT extends FullDiskContract {

  @Override
  protected EngineUnderTest engine() {
    return new CommitLogEngine();
  }
}
