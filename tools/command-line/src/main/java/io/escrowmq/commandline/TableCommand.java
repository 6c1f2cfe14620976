package io.escrowmq.commandline;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.text.OptionParsing;
import io.escrowmq.storage.jdbc.owners.ApplicationDatabase;
import io.escrowmq.storage.jdbc.owners.OwnerScripts;
import io.escrowmq.tables.TableSchema;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mq table}: the owners of the tables in an application's database. Needs no server. */
@Command(
    name = "table",
    description = "Shows and changes the cluster that an application's tables belong to.")
final class TableCommand extends ParentCommand {
  private static final String PRINT_HELP =
      "Print the SQL instead of running it, as for Oracle and SQL Server";

  enum Table {
    OUTBOX,
    JOURNAL,
    INBOX,
    INTAKE
  }

  /** The options that select the database. */
  static final class DatabaseOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    @Option(names = "--url", paramLabel = "JDBC_URL", description = "The application's database")
    private String url = "";

    @Option(names = "--username", paramLabel = "USER", description = "The database user")
    private String username = "";

    @Option(
        names = "--password-file",
        paramLabel = "FILE",
        description = "A file whose first line is the user's password")
    private @Nullable Path passwordFile;

    @Option(
        names = "--schema",
        paramLabel = "NAME",
        description = "The schema of the tables. Default: that of the connection")
    private @Nullable String schema;

    private List<String> script(Function<OwnerScripts, List<String>> statements) {
      return OptionParsing.parse(
          command, () -> statements.apply(new OwnerScripts(TableSchema.of(schema))));
    }

    private ApplicationDatabase open() {
      if (url.isEmpty()) {
        throw CliException.usage(
            "--url is missing", "Pass the JDBC URL of the application's database.");
      }
      try {
        String password = passwordFile == null ? "" : TextFileReader.firstLine(passwordFile);
        return OptionParsing.parse(
            command,
            () -> new ApplicationDatabase(url, username, password, TableSchema.of(schema)));
      } catch (IOException e) {
        throw new CliException(
            ExitCode.USAGE, passwordFile + " cannot be read", "Correct --password-file.", e);
      }
    }
  }

  @Command(name = "owners", description = "Lists the tables with their clusters.")
  int owners(@Mixin DatabaseOptions database) {
    Map<String, String> owners = database.open().owners();
    if (owners.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "the database has no outbox, journal, intake or inbox with checkpoints",
          "Check --url and --schema.");
    }
    owners.forEach((table, cluster) ->
        out().printf("%-8s %s%n", table, cluster.isEmpty() ? "unclaimed" : cluster));
    return ExitCode.OK;
  }

  @Command(
      name = "move",
      description = {
        "Moves a table with its unsent messages to another cluster.",
        "First stop the processes that use the table with the former cluster."
      })
  int move(
      @Parameters(paramLabel = "TABLE", description = "outbox, journal, inbox or intake")
          Table table,
      @Option(
              names = "--to",
              paramLabel = "CLUSTER",
              description =
                  "The cluster's id, as the refused application reports it. An intake instead goes to the next server that starts")
          Optional<String> cluster,
      @Option(names = "--print", description = PRINT_HELP) boolean print,
      @Mixin DatabaseOptions database) {
    if (cluster.isPresent() == (table == Table.INTAKE)) {
      throw CliException.usage(
          "an outbox, a journal or an inbox needs --to, and an intake takes none",
          "Copy the command from the error of the refused process.");
    }
    List<String> script =
        database.script(it ->
            switch (table) {
              case OUTBOX -> it.moveOutbox(cluster.orElseThrow());
              case JOURNAL -> it.moveJournal(cluster.orElseThrow());
              case INBOX -> it.moveInbox(cluster.orElseThrow());
              case INTAKE -> it.moveIntake();
            });
    if (print) {
      return print(script);
    }
    boolean recorded = database.open().run(script).getLast() > 0;
    out()
        .println(
            cluster
                .filter(_ -> recorded)
                .map(id -> "the table belongs to the cluster " + id)
                .orElse("the table goes to the next cluster that uses it"));
    return ExitCode.OK;
  }

  @Command(
      name = "release-broker",
      description = {
        "Releases the outbox rows that wait for a broker that will never return.",
        "The last batch for that broker may arrive twice, with the same message ids.",
        "Its kept batches are not sent to the other brokers."
      })
  int releaseBroker(
      @Parameters(paramLabel = "BROKER", description = "The broker's name") String broker,
      @Option(names = "--print", description = PRINT_HELP) boolean print,
      @Mixin DatabaseOptions database) {
    List<String> script = database.script(it -> it.releaseBroker(broker));
    if (print) {
      return print(script);
    }
    // The first statement only revokes the lease.
    if (database.open().run(script).stream().skip(1).allMatch(rows -> rows == 0)) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "the outbox does not wait for the broker " + broker,
          "Copy the name from the relay's problem.");
    }
    out().println("the outbox no longer waits for the broker " + broker);
    return ExitCode.OK;
  }

  @Command(
      name = "separate-intake",
      description = {
        "Gives the intake of a copied database message ids of its own.",
        "Waiting rows get new ids too, so first delete those that were copied from the original."
      })
  int separateIntake(@Mixin DatabaseOptions database) {
    database.open().separateIntake();
    out().println("the intake has a source of its own");
    return ExitCode.OK;
  }

  private int print(List<String> script) {
    script.forEach(statement -> out().println(statement + ";"));
    return ExitCode.OK;
  }
}
