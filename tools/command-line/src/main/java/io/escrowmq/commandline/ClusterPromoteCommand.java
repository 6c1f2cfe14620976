package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.OptionParsing;
import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.spi.storage.StorageContext;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mq cluster promote}: makes a stopped standby the first member of a new cluster. */
@Command(
    name = "promote",
    description =
        "Promotes a stopped standby to the first member of a new cluster. Writes that"
            + " the standby has not received are lost, even if they were acknowledged. Stop"
            + " the old members first. See docs/operating/second-data-centre.md.")
final class ClusterPromoteCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Option(
      names = "--data",
      required = true,
      paramLabel = "DIR",
      description = "The standby's data directory.")
  private Path data;

  @Option(names = "--preview", description = "Only show the time of each shard's newest message")
  private boolean preview;

  @Option(
      names = "--no-loss",
      description =
          "The standby was up to date when the members stopped. Records no rewind, so that no stream application, transaction or saga is parked")
  private boolean noLoss;

  @Mixin private ConfirmationOption confirmation = new ConfirmationOption();

  @Override
  public Integer call() {
    StoreLocation store =
        OptionParsing.parse(spec, () -> StoreOption.location("--data", "raft:" + data, List.of()));
    PrintWriter out = spec.commandLine().getOut();
    List<Long> newestMs = promote(store, true);
    ConsoleTable table = new ConsoleTable("SHARD", "NEWEST MESSAGE");
    for (int shard = 0; shard < newestMs.size(); shard++) {
      table.row(
          shard,
          newestMs.get(shard) == 0 ? "none" : Instant.ofEpochMilli(newestMs.get(shard)).toString());
    }
    table.print(out);
    out.flush();
    if (preview) {
      return ExitCode.OK;
    }
    confirmation.require(
        noLoss
            ? "promote this standby? It must have every write, and it cannot return to the old cluster."
            : "promote this standby? Later messages and decisions are lost, and it cannot return to the old cluster.",
        "the standby was not promoted");
    var _ = promote(store, false);
    out.println(
        "Promoted. Remove escrowmq.storage.raft.standby, set escrowmq.storage.raft.members and"
            + " escrowmq.storage.raft.address to the new cluster's addresses with another port,"
            + " and start this server. Start the other members without data.");
    if (!noLoss) {
      out.println(
          "The promotion counts as a rewind: stream applications and SQL jobs that write to topics"
              + " wait for './mq streams resume', and undecided transactions for './mq tx rearm'.");
    }
    return ExitCode.OK;
  }

  private List<Long> promote(StoreLocation store, boolean onlyCheck) {
    return CopyProgress.of(
        spec,
        _ ->
            noLoss && !onlyCheck
                ? OfflineStore.promoteWithoutLoss(store, StorageContext.system())
                : OfflineStore.promote(store, StorageContext.system(), onlyCheck));
  }
}
