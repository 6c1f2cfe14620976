package io.escrowmq.commandline;

import io.escrowmq.storage.jdbc.intake.IntakeSchema;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code mq intake}: the tables in which applications leave messages. */
@Command(name = "intake", description = "Prepares databases whose transactions enqueue messages.")
final class IntakeCommand extends Noun {

  /** {@code mq intake ddl}: tables and functions as a script. */
  @Command(
      name = "ddl",
      description =
          "Prints the script that makes the intake in an application's database: tables, functions,"
              + " and the rights that roles need. An administrator runs it; servers never do.")
  int ddl(
      @Mixin Script script,
      @Option(
              names = "--vendor",
              required = true,
              description =
                  "postgresql, postgresql-plain (YugabyteDB, CockroachDB), or h2 for development.")
          String vendor,
      @Option(
              names = "--schema",
              paramLabel = "NAME",
              required = true,
              description = "The schema of the application's tables, for example public.")
          String schema) {
    return script.print(() -> IntakeSchema.script(vendor, schema));
  }
}
