package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.testkit.contract.AppendContract;
import io.escrowmq.spi.storage.testkit.contract.EngineSuites;
import io.escrowmq.spi.storage.testkit.contract.PreconditionContract;
import org.junit.jupiter.api.Nested;

/**
 * The suites that exercise consensus most, which run in every build. All suites run in campaigns.
 */
abstract class QuickContract extends EngineSuites {

  @Nested
  class Append extends AppendContract {}

  @Nested
  class Precondition extends PreconditionContract {}
}
