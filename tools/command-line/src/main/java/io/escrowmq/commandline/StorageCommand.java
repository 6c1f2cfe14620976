package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.common.ScriptPrinter;
import io.escrowmq.node.ClusterSettings;
import io.escrowmq.node.backup.StoreAmendments;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.storage.jdbc.placement.DatabaseScripts;
import io.escrowmq.storage.jdbc.placement.ShardGrants;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Unmatched;

/** {@code mq storage}: operations on a store without a running server. */
@Command(
    name = "storage",
    description = "Prepares and checks storage engines, and moves data between them.",
    subcommands = {
      StorageCommand.DdlCommand.class,
      StorageCopyCommand.class,
      DeclareRewindCommand.class,
      StorageCommand.NewIdsCommand.class,
      StorageCommand.CheckCommand.class
    })
final class StorageCommand extends ParentCommand {

  @Command(
      name = "ddl",
      description =
          "Prints the script that creates the tables of the jdbc engine, for administrators who run"
              + " it themselves.")
  static final class DdlCommand implements Callable<Integer> {

    private static final String NO_GRANTS =
        "-- The servers' role also needs the grants that --grant-to ROLE prints.\n";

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
        names = "--add-shard",
        paramLabel = "NUMBER",
        description =
            "Prints only one further shard, for 'cluster grow'. Shards count from 0, so the fourth is 3.")
    private @Nullable Integer addedShard;

    @Option(
        names = "--database",
        paramLabel = "NAME",
        description =
            "For 'cluster database add': prints the shared tables of that database, or with 'home' those that the first database needs. Can be combined with --add-shard.")
    private @Nullable String database;

    @Option(
        names = "--replacement",
        description =
            "With --database: lets an empty database replace one that is lost without a backup.")
    private boolean replacement;

    @Option(
        names = "--grant-to",
        paramLabel = "ROLE",
        description =
            "With --shards, --add-shard or --database: also prints the grants for the servers' role; on MySQL and MariaDB, USER or USER@HOST.")
    private @Nullable String role;

    @Option(
        names = "--schema",
        paramLabel = "NAME",
        defaultValue = "escrowmq",
        description =
            "With --shards, --add-shard or --database: the schema named in the URL (${DEFAULT-VALUE}).")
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
        if (database != null) {
          return databaseScript(database);
        }
        if (replacement) {
          throw new IllegalArgumentException("--replacement needs --database");
        }
        if (addedShard != null) {
          return shardScript(addedShard);
        }
        if (shards > 0) {
          return clusterScript();
        }
        if (role != null) {
          throw new IllegalArgumentException(
              "--grant-to needs --shards, --add-shard or --database");
        }
        return SchemaManager.script(vendor);
      });
    }

    private String clusterScript() {
      return SchemaManager.sharedScript(vendor, schema, shards)
          + (role == null ? "" : ShardGrants.clusterScript(vendor, schema, shards, role));
    }

    private String databaseScript(String name) {
      if (shards > 0) {
        throw new IllegalArgumentException(
            "--shards is for a new installation: with --database, name each shard with --add-shard");
      }
      return DatabaseScripts.tables(vendor, schema, name)
          + (replacement ? DatabaseScripts.replacement(vendor, name) : "")
          + (role == null ? NO_GRANTS : DatabaseScripts.grants(vendor, schema, role))
          + (addedShard == null ? "" : shardScript(addedShard));
    }

    private String shardScript(int shard) {
      if (shards > 0) {
        throw new IllegalArgumentException(
            "use --shards for a new installation or --add-shard for an existing one, not both");
      }
      if (shard < 0 || shard >= ClusterSettings.MAX_SHARDS) {
        throw new IllegalArgumentException(
            "--add-shard must be 0 to " + (ClusterSettings.MAX_SHARDS - 1));
      }
      return SchemaManager.shardScript(vendor, schema, shard)
          + (role == null ? NO_GRANTS : ShardGrants.script(vendor, schema, shard, role));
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

  @Command(
      name = "new-ids",
      description =
          "Makes a copy of a store a cluster of its own, for example for staging. The copy gives up the original's outboxes, archive and links, and its SQL jobs with deliveries are stopped. Run it before a server starts on the copy.")
  static final class NewIdsCommand implements Callable<Integer> {
    @Spec private CommandSpec spec;
    @Mixin private StoppedStoreOptions store = new StoppedStoreOptions();
    @Mixin private ConfirmationOption confirmation = new ConfirmationOption();

    @Option(
        names = "--allow-links",
        description =
            "Lets the copy connect to the sites in its settings, which must be test sites.")
    private boolean allowLinks;

    @Override
    public Integer call() {
      String name = store.name();
      confirmation.require(
          "give " + name + " new ids? Applications of the original cluster will refuse this store.",
          "the ids were not changed");
      List<String> clusterId = new ArrayList<>();
      store.amend(shard -> {
        List<Mutation> rows = StoreAmendments.newIds(shard, allowLinks);
        if (clusterId.isEmpty()) {
          clusterId.add(StoreAmendments.clusterIdAfter(shard, rows));
        }
        return rows;
      });
      spec.commandLine()
          .getOut()
          .println(
              name
                  + " has new ids, and its SQL jobs with deliveries are stopped; start the servers");
      spec.commandLine().getOut().println("cluster id: " + clusterId.getFirst());
      return ExitCode.OK;
    }
  }
}
