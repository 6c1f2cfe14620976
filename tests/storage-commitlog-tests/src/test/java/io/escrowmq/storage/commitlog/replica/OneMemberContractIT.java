package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import org.junit.jupiter.api.Tag;

/**
 * A replicated store with one member passes every suite of the contract kit. The suites in which it
 * differs most from a single node are in {@link OneMemberIT}.
 */
@Tag("campaign")
class OneMemberContractIT extends WholeContract {

  @Override
  protected EngineUnderTest engine() {
    return new OneMemberEngine();
  }
}
