package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.AppendContract;
import io.escrowmq.spi.storage.testkit.contract.AtomicityContract;
import io.escrowmq.spi.storage.testkit.contract.EngineSuites;
import io.escrowmq.spi.storage.testkit.contract.HoldContract;
import io.escrowmq.spi.storage.testkit.contract.IndexContract;
import io.escrowmq.spi.storage.testkit.contract.PreconditionContract;
import io.escrowmq.spi.storage.testkit.contract.ReadContract;
import io.escrowmq.spi.storage.testkit.contract.RestartContract;
import io.escrowmq.spi.storage.testkit.contract.RetentionContract;
import io.escrowmq.spi.storage.testkit.contract.TableContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the suites that cover H2's own SQL. {@code H2ContractIT} runs all suites in campaigns. */
class H2QuickContractTest extends EngineSuites {

  @Override
  protected EngineUnderTest engine() {
    return new H2Engine();
  }

  @Nested
  class Append extends AppendContract {}

  @Nested
  class Atomicity extends AtomicityContract {}

  @Nested
  class Hold extends HoldContract {}

  @Nested
  class Index extends IndexContract {}

  @Nested
  class Precondition extends PreconditionContract {}

  @Nested
  @Tag("campaign")
  class Read extends ReadContract {}

  @Nested
  @Tag("campaign")
  class Restart extends RestartContract {}

  @Nested
  @Tag("campaign")
  class Retention extends RetentionContract {}

  @Nested
  class Table extends TableContract {}
}
