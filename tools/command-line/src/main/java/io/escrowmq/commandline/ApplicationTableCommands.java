package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ScriptPrinter;
import io.escrowmq.storage.jdbc.placement.ShardGrants;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlRoutines;
import io.escrowmq.tables.TableSchema;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code mq ddl} and its hidden predecessors: print the DDL for the tables in applications'
 * databases.
 */
final class ApplicationTableCommands {

  private ApplicationTableCommands() {}

  @Command(
      name = "ddl",
      description =
          "Prints the script that creates the tables in an application's database. For the"
              + " server's own tables, see 'storage ddl'.")
  static final class DdlCommand implements Callable<Integer> {
    private static final String ALL_VENDORS =
        "postgresql, mysql, mariadb, h2, oracle or sqlserver.";

    private enum Table {
      OUTBOX,
      INBOX,
      JOURNAL,
      SAGA,
      RECOVERY,
      ROUTINES;

      /** Returns the name as users type it. */
      @Override
      public String toString() {
        return name().toLowerCase(Locale.ROOT);
      }
    }

    private enum Format {
      SQL,
      FLYWAY,
      LIQUIBASE;

      @Override
      public String toString() {
        return name().toLowerCase(Locale.ROOT);
      }
    }

    @Mixin private ScriptPrinter scriptPrinter;

    @Option(
        names = "--format",
        description = "sql (the default), flyway for a migration, or liquibase for a change log.")
    private Format format = Format.SQL;

    @Parameters(
        arity = "0..1",
        paramLabel = "TABLE",
        description =
            "outbox, inbox, journal, saga or recovery; by default all five. Or routines: the stored"
                + " procedures for these tables, on postgresql, mysql or mariadb.")
    private @Nullable Table table;

    @Option(
        names = "--vendor",
        required = true,
        description = ALL_VENDORS + " The last two are not tested on the real database.")
    private String vendor = "";

    @Option(
        names = "--schema",
        paramLabel = "NAME",
        description =
            "An existing schema for the tables, as in escrowmq.client.schema. Default: the"
                + " schema of the connection that runs the script.")
    private @Nullable String schema;

    @Option(
        names = "--grant-to",
        paramLabel = "ROLE",
        description =
            "Also prints the grants for the application's role, on postgresql, mysql or mariadb;"
                + " on the last two, USER or USER@HOST. Not for routines.")
    private @Nullable String role;

    @Override
    public Integer call() {
      return scriptPrinter.print(this::selectedScript);
    }

    private String selectedScript() {
      if (table == Table.ROUTINES) {
        refuseOptionsForTables();
      }
      return switch (table) {
        case null -> script(ApplicationTable.values());
        case OUTBOX -> script(ApplicationTable.OUTBOX);
        case INBOX -> script(ApplicationTable.INBOX);
        case JOURNAL -> script(ApplicationTable.JOURNAL);
        case SAGA -> script(ApplicationTable.STEP);
        case RECOVERY -> script(ApplicationTable.OUTBOX_SENT, ApplicationTable.INBOX_CHECKPOINT);
        case ROUTINES -> SqlRoutines.script(parsedVendor(), TableSchema.of(schema));
      };
    }

    private void refuseOptionsForTables() {
      if (format != Format.SQL) {
        throw new IllegalArgumentException("The script of " + table + " has only --format sql.");
      }
      if (role != null) {
        throw new IllegalArgumentException("The script of " + table + " has no --grant-to.");
      }
    }

    private String script(ApplicationTable... tables) {
      TableSchema target = TableSchema.of(schema);
      String grants = role == null ? "" : grants(target, role, tables);
      return definitions(target, tables) + grants;
    }

    private String grants(TableSchema target, String name, ApplicationTable... tables) {
      DatabaseVendor database = parsedVendor();
      if (!List.of("postgresql", "mysql", "mariadb").contains(database.id())) {
        throw new IllegalArgumentException(
            "--grant-to is for postgresql, mysql and mariadb, not for " + database.id() + ".");
      }
      String grantee = ShardGrants.grantee(database.id(), name);
      StringBuilder script =
          new StringBuilder(format == Format.LIQUIBASE ? "\n--changeset escrowmq:grants\n" : "");
      if (database == DatabaseVendor.POSTGRESQL && schema != null) {
        script.append("grant usage on schema %s to %s;\n".formatted(schema, grantee));
      }
      for (ApplicationTable granted : tables) {
        for (String tableName : withAuxiliaryTables(granted)) {
          script.append(
              "grant %s on %s to %s;\n"
                  .formatted(privileges(granted), target.qualify(tableName), grantee));
        }
      }
      return script.toString();
    }

    private static List<String> withAuxiliaryTables(ApplicationTable main) {
      return main == ApplicationTable.OUTBOX
          ? List.of(main.tableName(), "escrow_outbox_relay")
          : List.of(main.tableName());
    }

    private static String privileges(ApplicationTable granted) {
      return switch (granted) {
        case JOURNAL -> "select, insert, delete";
        case INBOX_CHECKPOINT -> "select, insert, update";
        case INBOX, STEP, OUTBOX, OUTBOX_SENT -> "select, insert, update, delete";
      };
    }

    private String definitions(TableSchema target, ApplicationTable... tables) {
      return switch (format) {
        case SQL -> target.script(parsedVendor(), tables);
        case FLYWAY ->
            "-- A Flyway migration. Save it under the next version, as db/migration/V2__escrowmq.sql.\n"
                + target.script(parsedVendor(), tables);
        case LIQUIBASE -> target.liquibaseScript(parsedVendor(), tables);
      };
    }

    private DatabaseVendor parsedVendor() {
      return Arrays.stream(DatabaseVendor.values())
          .filter(it -> it.id().equalsIgnoreCase(vendor.strip()))
          .findFirst()
          .orElseThrow(() ->
              new IllegalArgumentException(
                  "--vendor must be " + ALL_VENDORS + " Got: '" + vendor + "'."));
    }
  }
}
