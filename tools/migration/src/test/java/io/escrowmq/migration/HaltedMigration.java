package io.escrowmq.migration;

import io.escrowmq.commandline.StoreOption;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.copy.CopyStep;
import java.util.List;
import java.util.Optional;

/** A process that starts a migration and halts in the middle of it, as if it was killed. */
final class HaltedMigration {

  static final int STATUS = 77;

  private HaltedMigration() {}

  /** Arguments: name server, target, pattern of topics, and the message at which it dies. */
  public static void main(String[] args) {
    long last = Long.parseLong(args[3]);
    SourceSettings settings = new SourceSettings(args[0], Optional.empty(), false, 10_000);
    try (SourceCluster source = SourceCluster.connect(settings)) {
      MigrationPlanner.Filters filters =
          new MigrationPlanner.Filters(
              NameFilter.of(List.of(args[2])), NameFilter.of(List.of("nobody")), MessageScope.ALL);
      new MigrationJob(
              source,
              StoreOption.location("--to", args[1], List.of()),
              filters,
              StorageContext.system(),
              false)
          .run(new Dying(last), _ -> {});
    }
  }

  private record Dying(long last) implements StorageCopy.Progress {

    @Override
    public void onPhase(String what) {}

    @Override
    public void progress(CopyStep step, long done, long total) {
      if (step == CopyStep.MESSAGES && done >= last) {
        Runtime.getRuntime().halt(STATUS);
      }
    }
  }
}
