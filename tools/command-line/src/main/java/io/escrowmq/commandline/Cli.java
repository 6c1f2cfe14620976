package io.escrowmq.commandline;

import io.escrowmq.commandline.machine.InstalledDefaults;
import java.io.PrintWriter;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ScopeType;

/** The root of the command tree: noun, then verb. Each has the options for help that this has. */
@Command(
    name = "mq",
    description = "Operates a running EscrowMQ server.",
    mixinStandardHelpOptions = true,
    scope = ScopeType.INHERIT,
    subcommands = {
      TopicCommand.class,
      MessageCommand.class,
      DeadLetterCommand.class,
      GroupCommand.class,
      TransactionCommand.class,
      TransactionRulesCommand.class,
      SagaCommand.class,
      StreamsCommand.class,
      DeviceCommand.class,
      ClusterCommand.class,
      UserCommand.class,
      AclCommand.class,
      AuditCommand.class,
      StorageCommand.class,
      BackupCommand.class,
      RestoreCommand.class,
      ApplicationTables.OfIntake.class,
      ApplicationTables.OfInbox.class,
      ApplicationTables.OfJournal.class,
      ConfigCommand.class,
      DoctorCommand.class
    })
public final class Cli extends Noun {

  /** Runs a command in a process of its own and returns its exit code. */
  public static int run(String... args) {
    // Before anything logs: what a command says is not to be mixed with what engines note.
    System.setProperty("logback.configurationFile", "logback-cli.xml");
    return run(
        new PrintWriter(System.out, true, System.out.charset()),
        new PrintWriter(System.err, true, System.err.charset()),
        args);
  }

  static int run(PrintWriter out, PrintWriter err, String... args) {
    return run(new Cli(), out, err, args);
  }

  /** Runs a command as one of ours: the same exit codes, failures explained in the same way. */
  public static int run(Object command, PrintWriter out, PrintWriter err, String... args) {
    CommandLine line = new CommandLine(command);
    line.setOut(out);
    line.setErr(err);
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.setDefaultValueProvider(new InstalledDefaults(InstalledDefaults.settings()));
    line.setExecutionExceptionHandler((e, _, _) -> explain(e, err));
    int code = line.execute(args);
    out.flush();
    err.flush();
    return code;
  }

  private static int explain(Exception e, PrintWriter err) throws Exception {
    if (e instanceof CliException known) {
      err.println("mq: " + known.getMessage());
      if (!known.hint().isEmpty()) {
        err.println("    " + known.hint());
      }
      return known.exitCode();
    }
    throw e;
  }
}
