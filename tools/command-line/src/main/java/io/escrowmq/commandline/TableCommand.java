package io.escrowmq.commandline;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.OptionParsing;
import io.escrowmq.server.files.DurationParser;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.intake.IntakeConverter;
import io.escrowmq.storage.jdbc.owners.ApplicationDatabase;
import io.escrowmq.storage.jdbc.owners.OwnerScripts;
import io.escrowmq.storage.jdbc.owners.OwnerScripts.KeptBatches;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.KeepSentRow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import tools.jackson.databind.JsonNode;

/** {@code mq table}: the owners of the tables in an application's database. */
@Command(
    name = "table",
    description =
        "Shows and changes the cluster that an application's tables belong to, and the time for which an outbox keeps sent messages.")
final class TableCommand extends ParentCommand {
  private static final String PRINT_HELP =
      "Print the SQL instead of running it, as for Oracle and SQL Server";

  enum Table {
    OUTBOX,
    JOURNAL,
    INBOX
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

  @Command(
      name = "owners",
      description = "Lists the tables with their clusters, and the outbox's kept messages.")
  int owners(@Mixin DatabaseOptions database) {
    ApplicationDatabase tables = database.open();
    Map<String, String> owners = tables.owners();
    if (owners.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "the database has no outbox, journal or inbox with checkpoints",
          "Check --url and --schema.");
    }
    owners.forEach((table, cluster) ->
        out().printf("%-8s %s%n", table, cluster.isEmpty() ? "unclaimed" : cluster));
    if (owners.containsKey("outbox")) {
      printKeptMessages(tables);
    }
    return ExitCode.OK;
  }

  private void printKeptMessages(ApplicationDatabase tables) {
    OptionalLong timeMs = tables.keepSentMs();
    OptionalLong kept = countIfPermitted(() -> tables.keptMessages(Long.MAX_VALUE));
    if (timeMs.isPresent() || kept.orElse(0) > 0) {
      String time = timeMs.isPresent() ? timeText(timeMs.getAsLong()) : "not recorded";
      out()
          .printf(
              "keep-sent %s, kept messages: %s%n",
              time, kept.isPresent() ? kept.getAsLong() : "unknown");
    }
  }

  /** A command that deletes no kept message works without a permission on their table. */
  private OptionalLong countIfPermitted(LongSupplier count) {
    try {
      return OptionalLong.of(count.getAsLong());
    } catch (StorageException e) {
      out().println("the kept messages cannot be counted: " + e.getMessage());
      return OptionalLong.empty();
    }
  }

  private static String timeText(long timeMs) {
    return timeMs == 0 ? "off" : JsonText.age(Duration.ofMillis(timeMs));
  }

  @Command(
      name = "keep-sent",
      description = {
        "Sets the time for which the outbox keeps sent messages. Every relay obeys it.",
        "A shorter time deletes the older messages, and needs a confirmation.",
        "First lower or remove the setting keep-sent in all instances, which would raise the time again."
      })
  int keepSent(
      @Parameters(paramLabel = "TIME", description = "From 1s to 30d, or off") String time,
      @Option(names = "--print", description = PRINT_HELP) boolean print,
      @Mixin ConfirmationOption confirmation,
      @Mixin DatabaseOptions database) {
    long timeMs =
        time.equals("off")
            ? 0
            : OptionParsing.parse(
                database.command, () -> KeepSentRow.checkedMs(DurationParser.parseAge(time)));
    List<String> script = database.script(it -> it.keepSent(timeMs));
    if (print) {
      return print(script);
    }
    ApplicationDatabase tables = database.open();
    if (timeMs > 0 && !tables.hasSentTable()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "the database has no table escrow_outbox_sent",
          "Create the table with the script of './mq ddl recovery', or check --url and --schema.");
    }
    confirmIfShorter(tables, timeMs, confirmation);
    if (tables.run(script).getLast() == 0) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "no relay has used this outbox yet",
          "Start the application or the server's relay first, or check --url and --schema.");
    }
    out()
        .println(
            "keep-sent is "
                + timeText(timeMs)
                + ". An instance with a longer setting raises it again");
    return ExitCode.OK;
  }

  private void confirmIfShorter(
      ApplicationDatabase tables, long timeMs, ConfirmationOption confirmation) {
    OptionalLong formerMs = tables.keepSentMs();
    long expired =
        tables.keptMessages(timeMs == 0 ? Long.MAX_VALUE : TimeSource.system().nowMs() - timeMs);
    // A relay of an earlier release keeps messages without recording its time.
    if (formerMs.isPresent() ? timeMs < formerMs.getAsLong() : expired > 0) {
      out()
          .printf(
              "%s kept messages will be deleted, and cannot be sent again if a broker loses them%n",
              expired);
      confirmation.require("set keep-sent to " + timeText(timeMs) + "?", "keep-sent is unchanged");
    }
  }

  @Command(
      name = "move",
      description = {
        "Moves a table with its unsent messages to another cluster.",
        "First stop the processes that use the table with the former cluster.",
        "An outbox also sends its kept messages again, with their ids, unless the new cluster has them."
      })
  int move(
      @Parameters(paramLabel = "TABLE", description = "outbox, journal or inbox") Table table,
      @Option(
              names = "--to",
              required = true,
              paramLabel = "CLUSTER",
              description = "The cluster's id, as the refused application reports it")
          String cluster,
      @Option(
              names = "--drop-kept",
              description =
                  "Delete the outbox's kept messages instead, because the former cluster has delivered them all")
          boolean dropKept,
      @Option(names = "--print", description = PRINT_HELP) boolean print,
      @Mixin ConfirmationOption confirmation,
      @Mixin DatabaseOptions database) {
    if (dropKept && table != Table.OUTBOX) {
      throw CliException.usage("only an outbox has kept messages", "Remove --drop-kept.");
    }
    KeptBatches kept = dropKept ? KeptBatches.DROP : KeptBatches.OFFER;
    List<String> script =
        database.script(it ->
            switch (table) {
              case OUTBOX -> it.moveOutbox(cluster, kept);
              case JOURNAL -> it.moveJournal(cluster);
              case INBOX -> it.moveInbox(cluster);
            });
    if (print) {
      return print(script);
    }
    ApplicationDatabase tables = database.open();
    if (table == Table.OUTBOX && !announceKeptMessages(tables, kept, confirmation)) {
      script = database.script(it -> it.moveOutbox(cluster, KeptBatches.NONE));
    }
    boolean recorded = tables.run(script).getLast() > 0;
    out()
        .println(
            recorded
                ? "the table belongs to the cluster " + cluster
                : "the table goes to the next cluster that uses it");
    return ExitCode.OK;
  }

  /** Says what the move does with the kept messages, and returns false if there are none. */
  private boolean announceKeptMessages(
      ApplicationDatabase tables, KeptBatches kept, ConfirmationOption confirmation) {
    if (kept == KeptBatches.DROP) {
      long messages = tables.keptMessages(Long.MAX_VALUE);
      if (messages > 0) {
        out()
            .printf(
                "%s kept messages will be deleted. Those that the former cluster has not delivered are lost%n",
                messages);
        confirmation.require("delete them, and move the table?", "the table was not moved");
      }
      return messages > 0;
    }
    OptionalLong messages = countIfPermitted(tables::offeredMessages);
    boolean any = messages.orElse(1) > 0;
    if (any) {
      out()
          .printf(
              "%s kept messages will be sent again with their ids, unless the new cluster has them. Inboxes drop repeats; a receiver without an inbox processes them again%n",
              messages.isPresent() ? messages.getAsLong() : "any");
    }
    return any;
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
    ApplicationDatabase tables = database.open();
    long kept = countIfPermitted(() -> tables.keptMessagesOf(broker)).orElse(0);
    // The first statement only revokes the lease.
    if (tables.run(script).stream().skip(1).allMatch(rows -> rows == 0)) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "the outbox does not wait for the broker " + broker,
          "Copy the name from the relay's problem.");
    }
    out().println("the outbox no longer waits for the broker " + broker);
    if (kept > 0) {
      out()
          .printf(
              "%s kept messages of that broker are not sent to other brokers. They are sent again if a broker of that name is added before they expire%n",
              kept);
    }
    return ExitCode.OK;
  }

  @Command(
      name = "convert-intake",
      description = {
        "Replaces an intake with an outbox, which gets its rows and its roles' rights.",
        "Asks a server for the rows that its store already has. Can be repeated."
      })
  int convertIntake(@Mixin DatabaseOptions database, @Mixin AdminApiClient api) {
    return database
        .open()
        .convertIntake(source -> fence(api, source))
        .map(rows ->
            api.done(
                "the intake is an outbox. Waiting rows: %s, rejected rows: %s, rows that were already messages: %s"
                    .formatted(rows.waiting(), rows.rejected(), rows.stored())))
        .orElseGet(() -> api.done("the schema has no intake, so nothing was changed"));
  }

  private static IntakeConverter.StoreProgress fence(AdminApiClient api, long source) {
    JsonNode response = api.send("POST", "/api/v1/intakes/" + source + "/fence", null);
    return new IntakeConverter.StoreProgress(
        response.required("store").asString(),
        response
            .required("storedRows")
            .valueStream()
            .map(it ->
                new IntakeConverter.StoredRow(
                    it.required("id").asLong(),
                    it.required("enqueuedFromMs").asLong(),
                    it.required("enqueuedToMs").asLong()))
            .toList());
  }

  private int print(List<String> script) {
    script.forEach(statement -> out().println(statement + ";"));
    return ExitCode.OK;
  }
}
