package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.FullDiskContract;

/** The commitlog on disks that run full. */
class CommitLogFullDiskIT extends FullDiskContract {

  @Override
  protected EngineUnderTest engine() {
    return new CommitLogEngine();
  }
}
