package io.escrowmq.spi.storage.testkit.contract;

import org.junit.jupiter.api.Nested;

/**
 * Runs every suite of the kit for one engine. Extend this class and specify the engine. A suite
 * that is added here immediately applies to all engines.
 */
public abstract class WholeContract extends EngineSuites {

  @Nested
  class Append extends AppendContract {}

  @Nested
  class Atomicity extends AtomicityContract {}

  @Nested
  class Concurrency extends ConcurrencyContract {}

  @Nested
  class Copy extends CopyContract {}

  @Nested
  class Crash extends CrashContract {}

  @Nested
  class DiskFault extends DiskFaultContract {}

  @Nested
  class Health extends HealthContract {}

  @Nested
  class Hold extends HoldContract {}

  @Nested
  class HoldOrder extends HoldOrderContract {}

  @Nested
  class Index extends IndexContract {}

  @Nested
  class Limits extends LimitsContract {}

  @Nested
  class Listener extends ListenerContract {}

  @Nested
  class ManyQueues extends ManyQueuesContract {}

  @Nested
  class Model extends ModelContract {}

  @Nested
  class Ownership extends OwnershipContract {}

  @Nested
  class Precondition extends PreconditionContract {}

  @Nested
  class Read extends ReadContract {}

  @Nested
  class RecordBatches extends RecordBatchContract {}

  @Nested
  class Restart extends RestartContract {}

  @Nested
  class Retention extends RetentionContract {}

  @Nested
  class Snapshot extends SnapshotContract {}

  @Nested
  class Survival extends SurvivalContract {}

  @Nested
  class Table extends TableContract {}

  @Nested
  class TornWrite extends TornWriteContract {}

  @Nested
  class Trim extends TrimContract {}
}
