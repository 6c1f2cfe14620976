package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.EngineSuites;
import io.escrowmq.spi.storage.testkit.contract.PreconditionContract;
import io.escrowmq.spi.storage.testkit.contract.RestartContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/**
 * Runs those suites of the contract kit in which a replicated store differs most from a single
 * node. {@link OneMemberContractIT} runs all suites in campaigns.
 */
class OneMemberIT extends EngineSuites {

  @Override
  protected EngineUnderTest engine() {
    return new OneMemberEngine();
  }

  @Nested
  class Precondition extends PreconditionContract {}

  @Nested
  @Tag("campaign")
  class Restart extends RestartContract {}
}
