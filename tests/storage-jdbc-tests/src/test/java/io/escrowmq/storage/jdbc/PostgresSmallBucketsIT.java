package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.CopyContract;
import io.escrowmq.spi.storage.testkit.contract.EngineSuites;
import io.escrowmq.spi.storage.testkit.contract.IndexContract;
import io.escrowmq.spi.storage.testkit.contract.ModelContract;
import io.escrowmq.spi.storage.testkit.contract.ReadContract;
import io.escrowmq.spi.storage.testkit.contract.RetentionContract;
import io.escrowmq.spi.storage.testkit.contract.TrimContract;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The suites that see buckets, on PostgreSQL, with a few messages in each bucket. */
@Tag("campaign")
class PostgresSmallBucketsIT extends EngineSuites {

  private static final int BUCKET_BYTES = 64 * 1024;

  @Override
  protected EngineUnderTest engine() {
    return new SmallBuckets();
  }

  /** The engine with small buckets. */
  record SmallBuckets() implements EngineUnderTest {
    @Override
    public boolean seesTimePass() {
      return true;
    }

    @Override
    public StorageProvider provider() {
      return new JdbcStorageProvider();
    }

    @Override
    public Map<String, String> options(Path directory) {
      Map<String, String> options =
          new HashMap<>(DatabaseEngine.preparedPostgres().options(directory));
      options.put("bucket-bytes", Integer.toString(BUCKET_BYTES));
      // A group commit must fit into one bucket.
      options.put("group-bytes", Integer.toString(BUCKET_BYTES));
      return options;
    }

    @Override
    public long retentionSlackBytes() {
      return 2 * BUCKET_BYTES;
    }
  }

  @Nested
  class Copy extends CopyContract {}

  @Nested
  class Index extends IndexContract {}

  @Nested
  class Model extends ModelContract {}

  @Nested
  class Read extends ReadContract {}

  @Nested
  class Retention extends RetentionContract {}

  @Nested
  class Trim extends TrimContract {}
}
