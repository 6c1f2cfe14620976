package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.OptionParsing;
import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.node.backup.StoreAmendments;
import io.escrowmq.spi.storage.ShardFiles.RescueReport;
import io.escrowmq.spi.storage.ShardFiles.RescueRequest;
import io.escrowmq.spi.storage.ShardFiles.RescuedShard;
import io.escrowmq.spi.storage.StorageContext;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mq cluster rescue}: continues a cluster, or a shard, from one stopped member. */
@Command(
    name = "rescue",
    description =
        "Continues from one stopped member after the majority is lost for good. Writes that this"
            + " member has not received are lost, even if they were acknowledged. Repeat an"
            + " interrupted rescue. See docs/operating/rescue.md.")
final class ClusterRescueCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Option(
      names = "--data",
      required = true,
      paramLabel = "DIR",
      description = "The surviving member's data directory.")
  private Path data;

  @Option(
      names = "--shard",
      paramLabel = "N",
      split = ",",
      description =
          "Rescues only these shards, after 'cluster grow' or 'cluster rebalance'. Without this option, the member continues as the whole cluster")
  private List<Integer> shards = List.of();

  @Option(
      names = "--empty",
      paramLabel = "HOST:PORT",
      split = ",",
      description = "Members that are running, but have lost their data")
  private List<String> emptyMembers = List.of();

  @Option(names = "--preview", description = "Only show the time of each shard's newest message")
  private boolean preview;

  @Option(names = "--reason", paramLabel = "TEXT", description = "The reason, for the audit log")
  private String reason = "";

  @Mixin private ConfirmationOption confirmation = new ConfirmationOption();

  @Override
  public Integer call() {
    StoreLocation store =
        OptionParsing.parse(spec, () -> StoreOption.location("--data", "raft:" + data, List.of()));
    PrintWriter out = spec.commandLine().getOut();
    print(rescue(store, true), out);
    if (preview) {
      return ExitCode.OK;
    }
    confirmation.require(
        "continue %s from this member? Later messages and decisions are lost, and the other replicas become obsolete."
            .formatted(shards.isEmpty() ? "the whole cluster" : "the shards " + shards),
        "nothing was rescued");
    var _ = rescue(store, false);
    out.println(
        shards.isEmpty()
            ? "Rescued. Start this server with its settings unchanged; it serves as the only"
                + " member. Then add two servers with './mq cluster member add'."
            : "Rescued. Start this server while all other surviving servers run. Then remove the"
                + " lost members. The cluster restores the replicas once three members run.");
    out.println(
        "The rescue counts as a rewind: stream applications and SQL jobs that write to topics"
            + " wait for './mq streams resume', undecided transactions for './mq tx rearm', and an"
            + " archive for './mq archive take'.");
    return ExitCode.OK;
  }

  private static void print(RescueReport report, PrintWriter out) {
    ConsoleTable table = new ConsoleTable("SHARD", "NEWEST MESSAGE");
    for (RescuedShard shard : report.shards()) {
      long newestMs = shard.newestMessageMs();
      table.row(shard.shard(), newestMs == 0 ? "none" : Instant.ofEpochMilli(newestMs).toString());
    }
    table.print(out);
    for (RescuedShard shard : report.shards()) {
      if (shard.missingLog().isPresent()) {
        out.printf(
            "The Raft log of shard %s is missing in %s. If its disk is only unmounted, mount it"
                + " first: the log can have acknowledged messages.%n",
            shard.shard(), shard.missingLog().get());
      }
    }
    if (!report.absent().isEmpty()) {
      out.printf(
          "This member has no replica of the shards %s. If one of them has lost its majority,"
              + " rescue it on another member.%n",
          report.absent());
    }
    out.flush();
  }

  private RescueReport rescue(StoreLocation store, boolean onlyCheck) {
    StorageContext context = StorageContext.system();
    RescueRequest request =
        new RescueRequest(
            Set.copyOf(shards),
            Set.copyOf(emptyMembers),
            onlyCheck,
            (number, shard) ->
                StoreAmendments.rescue(shard, number, shards.isEmpty(), reason, context.time()));
    return CopyProgress.of(spec, _ -> OfflineStore.rescue(store, context, request));
  }
}
