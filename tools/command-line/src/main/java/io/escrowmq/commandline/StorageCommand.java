package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.common.ScriptPrinter;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Unmatched;

/** {@code mq storage}: operations on a store without a running server. */
@Command(
    name = "storage",
    description = "Prepares and checks storage engines, and moves data between them.",
    subcommands = {
      StorageCommand.DdlCommand.class,
      StorageCopyCommand.class,
      StorageCommand.CheckCommand.class
    })
final class StorageCommand extends ParentCommand {

  @Command(
      name = "ddl",
      description =
          "Prints the script that creates the tables of the jdbc engine, for administrators who run"
              + " it themselves.")
  static final class DdlCommand implements Callable<Integer> {

    @Mixin private ScriptPrinter scriptPrinter = new ScriptPrinter();

    @Option(
        names = "--vendor",
        required = true,
        description =
            "postgresql, postgresql-plain (YugabyteDB, CockroachDB), mysql (also TiDB, OceanBase), mariadb (also with Galera) or h2.")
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
        description = "With --shards: the schema named in the URL (${DEFAULT-VALUE}).")
    private String schema = "escrowmq";

    @Override
    public Integer call() {
      return scriptPrinter.print(() -> {
        if (!SchemaManager.vendors().contains(vendor)) {
          throw new IllegalArgumentException(
              "No table definitions for vendor "
                  + vendor
                  + "; supported vendors: "
                  + SchemaManager.vendors());
        }
        return shards > 0
            ? SchemaManager.sharedScript(vendor, schema, shards)
            : SchemaManager.script(vendor);
      });
    }
  }

  /**
   * A placeholder for a separate program, which the launcher script starts instead of this command.
   * This code runs only where that script is not used, as in the container image, and prints how to
   * start the program.
   */
  @Command(
      name = "check",
      description =
          "Runs the contract tests of the jdbc engine in an empty schema of your database,"
              + " and measures its performance.")
  static final class CheckCommand implements Callable<Integer> {

    // Accepts any option, so that no error message echoes an option that may be a password.
    @Unmatched
    @SuppressWarnings("UnusedVariable") // only picocli accesses the field
    private List<String> options = List.of();

    @Override
    public Integer call() {
      Path java = Path.of(System.getProperty("java.home"), "bin", "java");
      Path jar = Path.of(System.getProperty("java.class.path")).resolveSibling("storage-check.jar");
      throw CliException.usage(
          "the storage check is a separate program",
          "Run it with the same options: " + java + " -jar " + jar);
    }
  }
}
