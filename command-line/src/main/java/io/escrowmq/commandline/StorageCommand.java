package io.escrowmq.commandline;

import io.escrowmq.storage.jdbc.database.Schema;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code mq storage}: what concerns a store without a running server. */
@Command(
    name = "storage",
    description = "Prepares storage engines, and moves data between them.",
    subcommands = {StorageCommand.Ddl.class, StorageCopyCommand.class})
final class StorageCommand extends Noun {

  @Command(
      name = "ddl",
      description =
          "Prints the script that creates the tables of the jdbc engine, for administrators who run"
              + " it themselves.")
  static final class Ddl implements Callable<Integer> {

    @Mixin private Script script = new Script();

    @Option(
        names = "--vendor",
        required = true,
        description =
            "postgresql, postgresql-plain (YugabyteDB, CockroachDB), mariadb (also with Galera) or h2.")
    private String vendor;

    @Option(
        names = "--shards",
        paramLabel = "N",
        defaultValue = "0",
        description = "For servers that share the database: as in escrowmq.cluster.shards.")
    private int shards;

    @Option(
        names = "--schema",
        paramLabel = "NAME",
        defaultValue = "escrowmq",
        description = "With --shards: the schema that the URL names (${DEFAULT-VALUE}).")
    private String schema = "escrowmq";

    @Override
    public Integer call() {
      return script.print(() -> {
        if (!Schema.vendors().contains(vendor)) {
          throw new IllegalArgumentException(
              "No tables for " + vendor + "; known are " + Schema.vendors());
        }
        return shards > 0 ? Schema.sharedScript(vendor, schema, shards) : Schema.script(vendor);
      });
    }
  }
}
