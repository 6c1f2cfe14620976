package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.CrashContract;

/** The commitlog engine passes the suite of the contract kit that kills a child JVM. */
class CommitLogCrashIT extends CrashContract {

  @Override
  protected EngineUnderTest engine() {
    return new CommitLogEngine();
  }
}
