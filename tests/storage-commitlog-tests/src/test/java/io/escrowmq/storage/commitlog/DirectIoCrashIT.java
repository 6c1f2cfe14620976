package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.CrashContract;
import org.junit.jupiter.api.Tag;

/** A child JVM is killed while it writes the commitlog with direct I/O. */
@Tag("campaign")
class DirectIoCrashIT extends CrashContract {

  @Override
  protected EngineUnderTest engine() {
    return new DirectIoEngine();
  }
}
