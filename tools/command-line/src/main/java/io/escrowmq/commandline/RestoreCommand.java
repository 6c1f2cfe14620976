package io.escrowmq.commandline;

import io.escrowmq.commandline.archive.BucketOptions;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.node.backup.ArchiveRestore;
import io.escrowmq.node.backup.BackupRestore;
import io.escrowmq.node.backup.BackupRestore.Restored;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code mq restore}: creates a store from a backup, on which a server can then be started. */
@Command(
    name = "restore",
    description =
        "Creates a new store from a backup, with the same or another engine, and reads all"
            + " its data back. Start the server afterwards.")
final class RestoreCommand implements Callable<Integer> {

  @Spec private CommandSpec spec;

  @Option(names = "--from", paramLabel = "DIR", description = "Folder of the backup.")
  private @Nullable Path from;

  @Option(
      names = "--from-archive",
      description = "Downloads the backup from the archive's bucket, instead of --from.")
  private boolean fromArchive;

  @Option(
      names = "--backup",
      paramLabel = "ID",
      description = "Name or id of the backup in the bucket; default: the newest.")
  private @Nullable String backup;

  @Mixin private final BucketOptions bucket = new BucketOptions();

  @Mixin private final StoreOption.TargetOptions to = new StoreOption.TargetOptions();

  @Option(
      names = "--from-shard",
      paramLabel = "N",
      description =
          "The shard to restore into a store of another engine, if the backup is of a"
              + " replicated store with several shards.")
  private int fromShard = StoreLocation.ONLY_SHARD;

  private final TimeSource time = TimeSource.system();

  @Override
  public Integer call() {
    if (fromArchive == (from != null)) {
      throw new ParameterException(
          spec.commandLine(), "Specify either --from DIR or --from-archive");
    }
    if (!fromArchive && (backup != null || bucket.isPresent())) {
      throw new ParameterException(
          spec.commandLine(), "--backup, --config and --set need --from-archive");
    }
    StoreLocation target = to.location();
    StoreOption.createDirectory(target);
    long start = time.nanos();
    StorageContext context = StorageContext.system();
    Restored restored =
        CopyProgress.of(
            spec,
            from == null
                ? new ArchiveRestore(
                        bucket.read(), Optional.ofNullable(backup), fromShard, target, context)
                    ::run
                : new BackupRestore(from, fromShard, target, context)::run);
    spec.commandLine()
        .getOut()
        .printf(
            Locale.ROOT,
            "restored and read back: %d records, %.1f MiB in %.1f s, with everything acknowledged"
                + " before %s%n%s%n",
            restored.records(),
            restored.bytes() / (double) (1 << 20),
            (time.nanos() - start) / 1e9,
            restored.takenAt(),
            StoreOption.advice(target, to)
                + (fromArchive
                    ? OwnCommand.in(
                        "; if it replaces the original, then run './mq archive take'."
                            + " Consumers do not get the messages that were archived after the backup; './mq archive verify' counts them")
                    : ""));
    return ExitCode.OK;
  }
}
