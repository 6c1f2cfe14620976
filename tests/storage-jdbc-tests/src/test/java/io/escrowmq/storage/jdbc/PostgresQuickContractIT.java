package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.AppendContract;
import io.escrowmq.spi.storage.testkit.contract.AtomicityContract;
import io.escrowmq.spi.storage.testkit.contract.CrashContract;
import io.escrowmq.spi.storage.testkit.contract.EngineSuites;
import io.escrowmq.spi.storage.testkit.contract.HoldContract;
import io.escrowmq.spi.storage.testkit.contract.IndexContract;
import io.escrowmq.spi.storage.testkit.contract.PreconditionContract;
import io.escrowmq.spi.storage.testkit.contract.RetentionContract;
import io.escrowmq.spi.storage.testkit.contract.TableContract;
import org.junit.jupiter.api.Nested;

/** The suites that CI runs on PostgreSQL. {@link PostgresContractIT} runs all in campaigns. */
class PostgresQuickContractIT extends EngineSuites {

  @Override
  protected EngineUnderTest engine() {
    return DatabaseEngine.preparedPostgres();
  }

  @Nested
  class Append extends AppendContract {}

  @Nested
  class Atomicity extends AtomicityContract {}

  @Nested
  class Crash extends CrashContract {}

  @Nested
  class Hold extends HoldContract {}

  @Nested
  class Index extends IndexContract {}

  @Nested
  class Precondition extends PreconditionContract {}

  @Nested
  class Retention extends RetentionContract {}

  @Nested
  class Table extends TableContract {}
}
