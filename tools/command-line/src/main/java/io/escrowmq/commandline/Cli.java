package io.escrowmq.commandline;

import io.escrowmq.commandline.archive.ArchiveCommand;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.configuration.ApplyCommand;
import io.escrowmq.commandline.configuration.DiffCommand;
import io.escrowmq.commandline.configuration.ExportCommand;
import io.escrowmq.commandline.context.ContextCommand;
import io.escrowmq.commandline.history.HistoryCommand;
import io.escrowmq.commandline.login.LoginCommand;
import io.escrowmq.commandline.login.LogoutCommand;
import io.escrowmq.commandline.machine.InstalledDefaults;
import io.escrowmq.commandline.quotas.QuotaCommand;
import io.escrowmq.commandline.sql.SqlCommand;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ScopeType;

/**
 * The root of the command tree, in which commands have the form noun, verb. Subcommands inherit the
 * help options.
 */
@Command(
    name = "mq",
    description = "Operates a running EscrowMQ server.",
    mixinStandardHelpOptions = true,
    scope = ScopeType.INHERIT)
public final class Cli extends ParentCommand implements CommandEnvironment.Provider {

  private static final List<Class<?>> SUBCOMMANDS =
      List.of(
          StatusCommand.class,
          FindingCommand.class,
          TopicCommand.class,
          MessageCommand.class,
          DeadLetterCommand.class,
          DelayedCommand.class,
          GroupCommand.class,
          TransactionCommand.class,
          TransactionRulesCommand.class,
          SagaCommand.class,
          StreamsCommand.class,
          SqlCommand.class,
          DeviceCommand.class,
          LinkCommand.class,
          OutboxCommand.class,
          TableCommand.class,
          RecoveryCommand.class,
          ClusterCommand.class,
          LoginCommand.class,
          LogoutCommand.class,
          UserCommand.class,
          AclCommand.class,
          QuotaCommand.class,
          ExportCommand.class,
          DiffCommand.class,
          ApplyCommand.class,
          AuditCommand.class,
          HistoryCommand.class,
          StorageCommand.class,
          ArchiveCommand.class,
          BackupCommand.class,
          RestoreCommand.class,
          ApplicationTableCommands.DdlCommand.class,
          ConfigCommand.class,
          PluginCommand.class,
          ContextCommand.class,
          CompletionCommand.class,
          DoctorCommand.class);

  private static final char REPLACEMENT_CHARACTER = 0xFFFD;

  private final CommandEnvironment environment;

  /** Creates the commands with an empty environment, for example to list them. */
  public Cli() {
    this(CommandEnvironment.empty());
  }

  /**
   * Creates the commands, which take their environment variables and input from {@code
   * environment}.
   */
  public Cli(CommandEnvironment environment) {
    this.environment = environment;
  }

  @Override
  public CommandEnvironment environment() {
    return environment;
  }

  /**
   * Returns a parser for the arguments. If the first argument names a subcommand, the parser has
   * only that subcommand, because reading the annotations of all commands takes longer than running
   * most commands. Otherwise, and for shell completion, the parser has all subcommands.
   */
  public CommandLine parser(String... args) {
    List<Class<?>> named =
        SUBCOMMANDS.stream()
            .filter(type -> args.length > 0 && type != CompletionCommand.class)
            .filter(type -> type.getAnnotation(Command.class).name().equals(args[0]))
            .toList();
    CommandLine parser = new CommandLine(this);
    (named.isEmpty() ? SUBCOMMANDS : named).forEach(parser::addSubcommand);
    return parser;
  }

  /** Runs a command as the main task of this process and returns its exit code. */
  public static int run(String... args) {
    // Set before anything logs, so that engine logs do not mix with the command's output.
    System.setProperty("logback.configurationFile", "logback-cli.xml");
    return run(
        new Cli(CommandEnvironment.ofProcess()),
        new PrintWriter(System.out, true, System.out.charset()),
        new PrintWriter(System.err, true, System.err.charset()),
        args);
  }

  static int run(PrintWriter out, PrintWriter err, String... args) {
    return run(new Cli(), out, err, args);
  }

  /** Runs any command with this tool's exit codes and error reporting. */
  public static int run(Object command, PrintWriter out, PrintWriter err, String... args) {
    try {
      requireDecodable(args);
      CommandLine line = command instanceof Cli root ? root.parser(args) : new CommandLine(command);
      line.setParameterExceptionHandler((e, _) -> UsagePrinter.printError(e, err));
      line.setOut(out);
      line.setErr(err);
      line.setCaseInsensitiveEnumValuesAllowed(true);
      line.setDefaultValueProvider(new InstalledDefaults(InstalledDefaults.settings()));
      line.setExecutionExceptionHandler((e, _, _) -> FailurePrinter.print(e, err));
      ArgumentFiles.configure(line, err, args);
      int code = line.execute(args);
      // The exit code stays, because a script would otherwise repeat a change that has succeeded.
      if (code == ExitCode.OK && CommandEnvironment.of(line.getCommandSpec()).hasLostOutput(out)) {
        err.println(
            "warning: the command has run, but its output could not be written; check the free space");
      }
      return code;
    } catch (RuntimeException | Error e) { // picocli passes only exceptions to the handler
      return FailurePrinter.print(e, err);
    } finally {
      out.flush();
      err.flush();
    }
  }

  /** The JVM replaces the bytes of an argument that are invalid in the locale's encoding. */
  private static void requireDecodable(String... args) {
    for (int i = 0; i < args.length; i++) {
      if (args[i].indexOf(REPLACEMENT_CHARACTER) >= 0) {
        throw new CliException(
            ExitCode.USAGE,
            "argument "
                + (i + 1)
                + " is not valid text in the locale's encoding, "
                + System.getProperty("native.encoding"),
            "Set a locale that matches the text, such as LC_ALL=C.UTF-8, or pass a body with --file.");
      }
    }
  }
}
