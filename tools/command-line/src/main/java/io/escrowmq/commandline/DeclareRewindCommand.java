package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.node.backup.StoreAmendments;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mq storage declare-rewind}: tells the brokers of a restore that no server has seen. */
@Command(
    name = "declare-rewind",
    description =
        "Records that the store went back in time, so that sagas, streams and check-backs do not continue unchecked, and pull consumers skip no new message. Run it after a restore of a database, before a server reaches that database.")
final class DeclareRewindCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;
  @Mixin private StoppedStoreOptions store = new StoppedStoreOptions();

  @Option(
      names = "--database",
      paramLabel = "NAME",
      description =
          "The one database that was restored, such as home. Servers may keep running on the others, but must not reach this one yet. Default: all databases.")
  private @Nullable String database;

  @Override
  public Integer call() {
    store.amend(
        Optional.ofNullable(database),
        shard -> StoreAmendments.rewind(shard, 0, TimeSource.system()));
    spec.commandLine()
        .getOut()
        .println(
            database == null
                ? "recorded a rewind of " + store.name() + "; start the servers"
                : "recorded a rewind of the database " + database + "; let the servers reach it");
    return ExitCode.OK;
  }
}
