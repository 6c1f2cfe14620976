package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.text.OptionParsing;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.copy.CopyFigures;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mq storage copy}: copies the data of a stopped server into a store of another engine. */
@Command(
    name = "copy",
    description =
        "Copies the data of a stopped server into an empty store of any engine: messages"
            + " with their offsets and times, open and decided transactions, delayed messages,"
            + " consumer offsets, topics and groups. Compares both stores at the end; no server"
            + " opens the target until they are equal. The source keeps its data, but can get"
            + " this release's format: back it up first if you may return to an earlier release.")
final class StorageCopyCommand implements Callable<Integer> {

  @Spec private CommandSpec spec;

  @Option(
      names = "--from",
      required = true,
      paramLabel = "TYPE[:DIR]",
      description =
          "Engine and data directory of the stopped server, as in server --storage TYPE --data"
              + " DIR (DIR: ./data).")
  private String from;

  @Mixin private final StoreOption.TargetOptions to = new StoreOption.TargetOptions();

  @Option(
      names = "--from-set",
      paramLabel = "KEY=VALUE",
      description =
          "A setting of the stopped server, for example storage.jdbc.url=...; repeatable."
              + " $${NAME} refers to an environment variable; use this for passwords.")
  private List<String> fromSettings = List.of();

  @Option(
      names = "--from-shard",
      paramLabel = "N",
      description = "The source shard of a replicated store (raft) that has several.")
  private int fromShard = StoreLocation.ONLY_SHARD;

  @Option(
      names = "--to-shard",
      paramLabel = "N",
      description = "The target shard in a replicated store; by default the first one, 0.")
  private int toShard = StoreLocation.ONLY_SHARD;

  @Option(
      names = "--accept-degraded",
      description =
          "Copy even if the source is degraded, for example because its disk is nearly full.")
  private boolean acceptDegraded;

  private final TimeSource time = TimeSource.system();

  @Override
  public Integer call() {
    StoreLocation source =
        OptionParsing.parse(spec, () -> StoreOption.location("--from", from, fromSettings))
            .withShard(fromShard);
    StoreLocation target = to.location().withShard(toShard);
    StoreOption.createDirectory(target);
    long start = time.nanos();
    StorageCopy copy = new StorageCopy(source, target, acceptDegraded, StorageContext.system());
    CopyFigures figures = CopyProgress.of(spec, copy::run);
    report(target, figures, (time.nanos() - start) / 1e9);
    return ExitCode.OK;
  }

  private void report(StoreLocation target, CopyFigures figures, double seconds) {
    spec.commandLine()
        .getOut()
        .printf(
            Locale.ROOT,
            "copied and compared: %d queues, %d messages (%.1f MiB), %d holds, %d decisions, %d"
                + " rows in %.1f s%n",
            figures.queues(),
            figures.messages(),
            figures.messageBytes() / (double) (1 << 20),
            figures.holds(),
            figures.decisions(),
            figures.rows(),
            seconds);
    spec.commandLine()
        .getOut()
        .println(
            StoreOption.advice(target, to)
                + "; keep the source until you have checked the new server");
  }
}
